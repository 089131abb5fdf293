//! Describes what a decision changes, in the words and units of stack files. The command line and the
//! dashboard only print it.
//!
//! ```text
//! settings.rs   a service's spec as a list of settings; units.rs: their values
//! changes.rs    the settings in which two specs differ, and which of them are dangerous
//!               field_changes.rs: with the API's names, also for `skep why`; compare.rs serves both
//! steps.rs      all that differs between two states of a stack
//! effects.rs    what the change of a service does to its tasks
//! drain.rs      what a drain does to the tasks of its node
//! findings.rs   puts the findings of a decision into its steps
//! warnings.rs   what a deployment says of its plan without being asked
//! ```

mod changes;
mod compare;
mod drain;
mod effects;
mod field_changes;
mod findings;
mod settings;
mod steps;
#[cfg(test)]
mod tests;
mod units;
mod volumes;
mod warnings;

pub use changes::changes;
pub use drain::drain_steps;
pub use field_changes::{change_summary, differences};
pub use findings::shown_findings;
pub use settings::settings;
pub use steps::{StackServices, between_revisions, between_views, with_names};
pub use warnings::deployment_warnings;
