//! Completes the services of a project of `skep up`. Their specs depend on what is deployed, and on where their data is.
//!
//! ```text
//! request.rs      what the client and the nodes have told, and the steps in their order
//! conventions.rs  which services follow Compose's rules, and the restart policy of those that have none
//! places.rs       where the data at a relative path is; earlier_data.rs: before `skep down`
//! mounts.rs       gives the services those places
//! moved_tags.rs   which services get the newer image of their tag; stored_data.rs: which have data for it to convert
//! ```

mod conventions;
mod earlier_data;
mod mounts;
mod moved_tags;
mod names;
mod places;
#[cfg(test)]
mod project_test;
mod request;
mod stored_data;

pub(crate) use earlier_data::was_of_stack;
pub(crate) use moved_tags::Followers;
pub use request::{HostAnswer, NodeAnswers, OpenPaths, PinnedImage, Project, ProjectPath, ServiceTags};
pub(crate) use stored_data::{has_data, records as stored_records};
