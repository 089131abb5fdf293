//! The state of services, their tasks, jobs and routes. What users want of a service is in `spec`.

mod inspect;
mod job;
mod one_off;
mod rebalance;
mod route;
mod task;
mod update_status;

pub use inspect::{Endpoint, Service, ServiceCreated, ServiceStatus, ServiceUpdated, VirtualIp};
pub use job::{Job, Run, RunNumber, next_run};
pub use one_off::OneOffCreate;
pub use rebalance::{Rebalanced, TaskMove};
pub use route::{RouteAuthority, RouteStatus, RoutesChanged};
pub use task::{ContainerStatus, Task, TaskNetwork, TaskNetworkId, TaskNetworkSpec, TaskStatus};
pub use update_status::{JobStatus, PreStartStatus, ReleaseStatus, UpdateFailure, UpdateStatus};
