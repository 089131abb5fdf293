//! Describes what a decision changes, in the words and units of stack files. The command line and the
//! dashboard only print it.
//!
//! ```text
//! settings.rs   a service's spec as a list of settings; units.rs: their values
//! changes.rs    the settings in which two specs differ
//!               field_changes.rs: with the API's names, also for `skep why`; compare.rs serves both
//! steps.rs      all that differs between two states of a stack
//! effects.rs    what the change of a service does to its tasks
//! nodes.rs      what a drain or a removal does to a node
//! findings.rs   puts the findings of a decision into its steps
//! undone.rs     the changes by hand that a deployment undoes
//! ```

mod changes;
mod compare;
mod effects;
mod field_changes;
mod findings;
mod nodes;
mod settings;
mod steps;
#[cfg(test)]
mod tests;
mod undone;
mod units;
mod volumes;

pub use changes::changes;
pub use field_changes::{change_summary, differences};
pub use findings::shown_findings;
pub use nodes::node_steps;
pub use settings::settings;
pub use steps::{StackServices, between_revisions, between_views, with_names};
pub use undone::side_effects;
