//! The key that the user keeps, and the keys of repositories that are derived from it.

mod repository_key;
mod target_key;

pub use repository_key::RepositoryKey;
pub(crate) use repository_key::is_our_key_file;
pub use target_key::TargetKey;
