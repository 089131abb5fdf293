//! Deployed stacks.

use std::sync::Arc;

use crate::{Meta, StackId, StackSpec, Timestamp};

/// A stack: services, networks, secrets and configs that were deployed together.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Stack {
    pub id: StackId,
    pub meta: Meta,
    /// The most recently deployed spec.
    pub spec: Arc<StackSpec>,
    /// Number of deployments so far.
    pub revision: u64,
    /// When the command of the last deployment began, before it built its images.
    pub began_at: Option<Timestamp>,
}
