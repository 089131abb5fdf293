//! Everything that the command line prints: tables, JSON, templates and times.

mod colour;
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

pub(crate) use colour::{by_name, stderr_has_colours, stdout_has_colours};
pub(crate) use escape::one_line;
pub(crate) use finding::finding;
pub(crate) use json::inspected;
pub(crate) use listing::{Listing, ListingFlags, Row};
pub(crate) use natural::natural;
pub(crate) use plan::{PlanFlags, plan_counts};
pub(crate) use ports::{container_ports, service_ports, shown_address, task_ports};
pub use print::warning;
pub(crate) use print::{failure, line, raw, raw_error, single_line, stdout_is_terminal, text};
pub(crate) use shorten::{capitalised, ellipsis, image_name, padded, short_id};
pub(crate) use template::Template;
pub(crate) use time::{age_of, ago, ago_seconds, between, from_now};
