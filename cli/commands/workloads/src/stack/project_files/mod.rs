//! Finds out what the paths of a project are: configuration that is sent with the release ([`skep_model::ProjectFile`]),
//! or data, to which the managers give a place on a node.
//!
//! ```text
//! project_paths.rs   the steps, in their order
//! rule.rs            tells configuration from data
//! send.rs            uploads the copies of configuration
//! data.rs            says what this computer has at the other paths
//! reruns.rs          the one-time services whose files have changed
//! runs.rs            tells an edit of those files from what a task may have written
//! inputs.rs          reads them
//! replaced.rs        finds the tasks whose mounted directories were made anew
//! fallback.rs        names the edits that a failed deployment takes back
//! ```

mod data;
mod fallback;
mod inputs;
mod project_paths;
mod replaced;
mod reruns;
mod rule;
mod runs;
mod send;

pub(crate) use fallback::warn_of_older_copies;
pub(crate) use project_paths::{ProjectDirectory, resolve};
pub(crate) use replaced::with_replaced_directories;
pub(crate) use reruns::Reruns;
