//! Secrets and configs, and the versions of their content.

use crate::{ConfigId, Content, ContentSpec, Meta, SecretId, Timestamp};

/// A secret or config: content that containers receive as a file.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ContentObject<I> {
    pub id: I,
    pub meta: Meta,
    /// Its name and other settings from the user.
    pub spec: ContentSpec,
    /// The versions of its content that may still be in use, oldest first. The last one is the current
    /// version.
    pub versions: Vec<ContentVersion>,
    /// Digests of the contents that were purged, oldest first, so that no deployment brings a leaked secret back.
    pub purged: Vec<Content>,
}

/// Content that only the containers using it can see. The API never returns it.
pub type Secret = ContentObject<SecretId>;
/// A file for containers. Everyone with read access to the swarm can read it.
pub type Config = ContentObject<ConfigId>;

/// One version of the content of a secret or config. Services refer to it by number, so that a rollback gets
/// back the previous content.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ContentVersion {
    /// The version number, from 1.
    pub number: u64,
    /// When this version was created.
    pub created_at: Timestamp,
    /// The bytes.
    pub content: Content,
    /// Whether an operator has set it, and not a deployment.
    pub rotated: bool,
}

impl<I> ContentObject<I> {
    /// The number of the current version; 0 if there is none.
    pub fn latest(&self) -> u64 {
        self.versions.last().map_or(0, |version| version.number)
    }

    /// The number of the last version that an operator has set; 0 if there is none.
    pub fn last_rotation(&self) -> u64 {
        self.versions.iter().rfind(|version| version.rotated).map_or(0, |version| version.number)
    }

    /// The content of this version.
    pub fn content(&self, version: u64) -> Option<&Content> {
        self.versions.iter().find(|stored| stored.number == version).map(|stored| &stored.content)
    }
}
