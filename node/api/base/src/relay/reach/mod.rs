//! Reaches the ports and files of a task on any node.
//!
//! The manager that a client asks opens a call (`call.rs`), and the task's node answers it (`answer.rs`). Between two nodes
//! the call goes through the relay, on connections of its own, so a slow one delays no other. All queues on the way are
//! bounded. Bytes end with a mark (`data.rs`), so that an interruption cannot look like their end.

mod answer;
mod call;
mod data;

pub use answer::{TaskAccess, answer};
pub use call::Call;
pub use data::{received, send_all, send_read};
