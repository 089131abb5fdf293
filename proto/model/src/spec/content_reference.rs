//! References from containers to secrets and configs.

use crate::{ConfigId, SecretId};

/// Path, owner and mode of the file through which a container reads a secret or config.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct FileTarget {
    /// The path. A relative one is below `/run/secrets` for a secret and below `/` for a config.
    pub path: String,
    /// The owner's numeric id, as written by the user.
    pub uid: String,
    /// The group's numeric id, as written by the user.
    pub gid: String,
    /// The mode bits.
    pub mode: u32,
}

/// A secret or config available in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ContentReference<I> {
    /// The id; none until the name has been looked up.
    pub id: Option<I>,
    pub name: String,
    /// The version of the content: 0 until the name has been looked up, then the version current at that
    /// time.
    pub version: u64,
    /// The file in the container.
    pub file: FileTarget,
}

/// A secret available in a container.
pub type SecretReference = ContentReference<SecretId>;
/// A config available in a container.
pub type ConfigReference = ContentReference<ConfigId>;

impl SecretReference {
    /// The absolute path in the container.
    pub fn path(&self) -> String {
        below("/run/secrets/", &self.file.path)
    }
}

impl ConfigReference {
    /// The absolute path in the container.
    pub fn path(&self) -> String {
        below("/", &self.file.path)
    }
}

fn below(dir: &str, path: &str) -> String {
    if path.is_empty() || path.starts_with('/') { path.to_owned() } else { format!("{dir}{path}") }
}
