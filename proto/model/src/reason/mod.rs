//! Why a task waits, has failed or was stopped, and why a node is not ready.
//!
//! Each reason is an enum with its facts. Its table also holds its stable code and its wording, which no other code knows.

mod fact;
mod node_message;
mod redactable;
mod stop_reason;
mod table;
mod task_error;
mod task_message;

#[cfg(test)]
mod reason_test;

pub use node_message::{NodeMessage, NodeMessageKind};
pub use redactable::Redactable;
pub use stop_reason::{StopReason, StopReasonKind};
pub use table::Reason;
pub use task_error::{TaskError, TaskErrorKind};
pub use task_message::{TaskMessage, TaskMessageKind};
