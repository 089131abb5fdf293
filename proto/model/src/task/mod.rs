//! A task on its way through a node: its states, what the node is sent, and what it reports. The stored task
//! is in `object`.

mod assigned_content;
mod assignment;
mod state;
mod template;

pub use assigned_content::{AssignedContent, ContentKey};
pub use assignment::{
    ExpectedPorts, NODE_ID_LABEL, SERVICE_ID_LABEL, TASK_ID_LABEL, TaskAssignment, TaskReport,
};
pub use state::{StateOwner, TaskState};
pub(crate) use template::label;
pub use template::{TaskTemplate, check_task_template};
