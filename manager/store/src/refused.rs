//! The reasons why a transaction can be refused.

use skep_model::{Kind, ObjectKey};
use thiserror::Error;

/// Why a transaction was refused. None of its changes were applied.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Refused {
    /// The object was changed since it was read. Read it again and retry.
    #[error("the {} was changed by someone else since it was read (update out of sequence)", key.kind().word())]
    Conflict {
        /// The object.
        key: ObjectKey,
    },
    /// Something else that the decision has read was changed since. Decide again.
    #[error("other changes to the swarm kept coming in between: try again")]
    Outdated,
    /// The object to change was removed.
    #[error("the {} no longer exists", key.kind().word())]
    Missing {
        /// The object.
        key: ObjectKey,
    },
    /// Another object has this name.
    #[error("{} {name} already exists", kind.word())]
    NameTaken {
        /// The kind of object.
        kind: Kind,
        name: String,
    },
}
