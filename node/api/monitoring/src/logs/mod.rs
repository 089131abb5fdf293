//! Logs of containers, tasks and services, in the formats of Docker's clients.
//!
//! For a service, each node searches and merges its own tasks' lines (`own_logs.rs`). The manager reads them node by node
//! (`node_log.rs`), and merges those.

mod answer;
mod attach;
mod calls;
mod frame;
mod kept_services;
mod merge;
mod node_frame;
mod node_log;
mod own_logs;
mod request;
mod service_log;

pub use attach::attach;
pub use calls::{container, service, task};
pub use frame::framed;
pub(crate) use kept_services::kept_services;
pub use node_frame::NodeFrame;
pub use own_logs::{search, services};
