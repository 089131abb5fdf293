//! Runs the tasks of services as containers: the executor's traits on top of the engine.
//!
//! ```text
//! executor.rs    the node as the agent sees it
//! controller.rs  one task; task_spec.rs fills in its templates; startup.rs waits until it serves
//! readiness.rs   whether clients can reach it; listening.rs watches its ports; availability.rs: whether it still serves
//! answers.rs     asks it for its routes; overdue.rs: what becomes of it if it is not ready in time
//! calls.rs       logs and commands for users on other nodes
//! ```

mod answers;
mod availability;
mod calls;
mod compose_labels;
mod connections;
mod controller;
mod errors;
mod executor;
mod listening;
mod one_off;
mod overdue;
mod project_files;
mod readiness;
#[cfg(test)]
mod readiness_test;
mod relaunch;
mod startup;
mod task_spec;

pub use executor::EngineExecutor;
