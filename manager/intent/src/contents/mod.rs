//! The versions of secrets and configs, and what services refer to.

mod kind;
mod purged;
mod versions;

pub use kind::ContentKind;
pub use purged::{digest, refuse_purged};
pub use versions::{new_content, with_content_version, with_new_version};
pub(crate) use versions::{referenced_versions, replace_content, resolve_contents};
