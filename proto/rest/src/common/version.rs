//! The version of an object.

use serde::{Deserialize, Serialize};

/// An object's version. Clients send it back when they update the object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Version {
    /// The index of the log entry that last changed it.
    pub index: u64,
}
