//! Secret and config contents as managers send them to the nodes whose tasks need them.

use crate::{ConfigId, Content, SecretId};

/// Names one version of a secret or config.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum ContentKey {
    /// A version of a secret.
    Secret(SecretId, u64),
    /// A version of a config.
    Config(ConfigId, u64),
}

/// One version's content, as sent to a node. The node keeps it in memory only.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AssignedContent {
    /// Which version of which secret or config.
    pub key: ContentKey,
    /// True if the content is a template that is filled in for each task.
    pub templated: bool,
    /// The bytes.
    pub content: Content,
}
