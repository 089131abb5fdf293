//! What a stack may use and owns when somebody without all rights deploys it.

use std::collections::BTreeMap;

use crate::{Grant, Meta, StackId};

/// A stack's grants and what it owns. The record outlives the stack, as the data in volumes does.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct StackAccess {
    /// Follows from the name, like that of the stack's records.
    pub id: StackId,
    pub meta: Meta,
    pub stack: String,
    /// Sorted.
    pub grants: Vec<Grant>,
    /// The names of the volumes that it owns, sorted. A `*` stands for what differs between tasks.
    pub volumes: Vec<String>,
    /// Whether somebody without all rights has deployed it. Other stacks then take over nothing of it.
    pub delegated: bool,
    /// The revision at which it was last removed, or 0. A new stack of this name counts on from there.
    pub removed_revision: u64,
    /// The host names that its deployers have put in a `forward_auth`, each with the stack that answered there at the time.
    pub auth_hosts: BTreeMap<String, String>,
}

impl StackAccess {
    /// The label with the stack for which an image was built.
    pub const IMAGE_LABEL: &str = "skep.stack";

    /// The record of a stack that has been granted nothing.
    pub fn new(stack: &str) -> Self {
        Self {
            id: crate::StackRevision::id_of(stack),
            meta: Meta::default(),
            stack: stack.into(),
            grants: Vec::new(),
            volumes: Vec::new(),
            delegated: false,
            removed_revision: 0,
            auth_hosts: BTreeMap::new(),
        }
    }

    pub fn allows(&self, wanted: &Grant) -> bool {
        self.grants.iter().any(|grant| grant.includes(wanted))
    }
}
