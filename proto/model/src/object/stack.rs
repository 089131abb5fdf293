//! Deployed stacks and their earlier revisions.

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
    /// Earlier deployments, newest first.
    pub previous: Vec<PreviousStackSpec>,
    /// When the command of the last deployment began, before it built its images.
    pub began_at: Option<Timestamp>,
}

/// An earlier deployment of a stack.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PreviousStackSpec {
    /// Number of the deployment, from 1.
    pub revision: u64,
    /// When it was deployed.
    pub deployed_at: Timestamp,
    /// What was deployed.
    pub spec: Arc<StackSpec>,
}
