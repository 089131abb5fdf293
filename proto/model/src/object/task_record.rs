//! Short records of deleted tasks.

use super::Dismissal;
use crate::{Meta, NodeId, ServiceId, TaskId, TaskState, TaskStatus, Timestamp};

/// What is kept of a deleted task: enough to explain why it ended.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskRecord {
    pub id: TaskId,
    pub meta: Meta,
    /// When the task was created.
    pub made_at: Timestamp,
    /// Its service, which may have been removed.
    pub service: ServiceId,
    /// The service's name, kept because the service may have been removed.
    pub service_name: String,
    /// The service's spec version that it ran.
    pub spec_version: u64,
    /// The image of that spec.
    pub image: String,
    /// Slot number among the replicas; 0 for a global service.
    pub slot: u32,
    /// The node it ran on.
    pub node: Option<NodeId>,
    /// That node's host name.
    pub node_name: String,
    /// Its last desired state.
    pub desired: TaskState,
    /// Its last status.
    pub status: TaskStatus,
    /// The times at which it entered each state, oldest first.
    pub timeline: Box<[(TaskState, Timestamp)]>,
    /// When and why managers decided to stop it.
    pub dismissed: Option<Box<Dismissal>>,
}
