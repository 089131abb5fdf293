//! Decides what the paths of a project stand for: configuration that is sent with the release ([`skep_model::ProjectFile`]),
//! or data that stays on a node.
//!
//! ```text
//! project_paths.rs   the steps, in their order
//! rule.rs            tells configuration from data
//! send.rs            uploads the copies of configuration
//! places.rs          where the data of a remote project is; pure
//! relative_paths.rs  asks the swarm for that, and rewrites the mounts
//! reruns.rs          the one-time services whose files have changed
//! runs.rs            tells an edit of those files from what a task may have written
//! inputs.rs          reads them
//! replaced.rs        finds the tasks whose mounted directories were made anew
//! fallback.rs        names the edits that a failed deployment takes back
//! ```

mod fallback;
mod inputs;
mod places;
mod project_paths;
mod relative_paths;
mod replaced;
mod reruns;
mod rule;
mod runs;
mod send;

pub(crate) use fallback::warn_of_older_copies;
pub(crate) use project_paths::{ProjectDirectory, resolve};
pub(crate) use replaced::with_replaced_directories;
