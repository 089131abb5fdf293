//! The list of all keys of stack files, with what Skep does with each and the type of its value. The loader
//! uses this list, and docs/compose.md is made from it.
//!
//! ```text
//! key.rs         one key
//! file.rs        keys of a file, and of its networks, volumes, secrets and configs
//! service.rs     keys of a service; reads the plain host settings
//! deploy.rs      keys of `deploy`
//! extension.rs   keys below `x-skep`
//! parts.rs       keys of items in a service's lists and mappings
//! check.rs       compares a file with the list
//! suggestion.rs  suggests the key that the user probably meant
//! ```

mod check;
mod deploy;
mod extension;
mod file;
mod key;
mod parts;
mod service;
mod suggestion;
#[cfg(test)]
mod table_test;

pub(crate) use check::{check, coerce_types};
pub(crate) use extension::EXTENSION;
pub(crate) use file::FILE;
pub(crate) use service::host_setting_reader;
pub use suggestion::nearest;

use key::{Key, Support, ValueType, accepted, honoured, ignored, refused};
