//! A secret that the steps of a build may mount.

use std::fmt;
use std::fmt::{Debug, Formatter};

/// Bytes that `Debug` does not show.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(pub Vec<u8>);

impl Debug for Secret {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret")
    }
}
