//! Changes to the store, and the transactions that group them.

use crate::{Object, ObjectKey};

/// One change to one object.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Change {
    /// Make an object that must not exist yet.
    Create(
        // The proptest strategy for any object is large. Boxed, several of them fit on a test's stack.
        #[cfg_attr(
            feature = "testing",
            proptest(strategy = "proptest::prelude::Strategy::boxed(proptest::prelude::any::<Object>())")
        )]
        Object,
    ),
    /// Replace an object. Refused if the stored version is not the version that `Object` carries, which is
    /// the one that was read.
    Update(
        #[cfg_attr(
            feature = "testing",
            proptest(strategy = "proptest::prelude::Strategy::boxed(proptest::prelude::any::<Object>())")
        )]
        Object,
    ),
    /// Delete an object, which must still have this version.
    Remove {
        /// Which object.
        key: ObjectKey,
        /// The version that was read.
        version: u64,
    },
}

impl Change {
    /// The key of the changed object.
    pub fn key(&self) -> ObjectKey {
        match self {
            Self::Create(object) | Self::Update(object) => object.key(),
            Self::Remove { key, .. } => *key,
        }
    }
}

/// Changes that are applied together or not at all.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Transaction {
    /// The changes, in order. No two of them change the same object.
    pub changes: Vec<Change>,
}
