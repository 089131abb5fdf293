//! Everything that the command line prints: tables, JSON, templates and times.

mod colour;
mod deleted_images;
mod escape;
mod finding;
mod fit;
mod json;
mod listing;
mod natural;
mod plan;
mod ports;
mod print;
mod shorten;
mod template;
mod time;

pub use colour::{by_name, stderr_has_colours, stdout_has_colours};
pub use deleted_images::print_deleted;
pub use escape::one_line;
pub use finding::finding;
pub use json::inspected;
pub use listing::{Listing, ListingFlags, Row};
pub use natural::natural;
pub use plan::{PlanFlags, plan_counts};
pub use ports::{container_ports, service_ports, shown_address, task_ports};
pub use print::warning;
pub use print::{failure, line, raw, raw_error, single_line, stdout_is_terminal, text};
pub use shorten::{capitalised, ellipsis, image_name, padded, short_id};
pub use template::Template;
pub use time::{age_of, ago, ago_seconds, between, from_now};
