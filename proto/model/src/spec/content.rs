//! Settings that secrets and configs have in common.

use crate::Labels;

/// The user's settings for a secret or config, without its content.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ContentSpec {
    /// Its name, unique among secrets or among configs.
    pub name: String,
    pub labels: Labels,
    /// True if the content is a template that is filled in for each task (driver `golang`).
    pub templated: bool,
}
