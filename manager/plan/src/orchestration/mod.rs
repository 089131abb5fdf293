//! Decides which tasks a service should have, by its mode.
//!
//! ```text
//! replicated.rs        a number of replicas
//! global/              one task on each node
//! jobs.rs              tasks that run to completion
//! runs/                schedules of jobs, and the results of their runs
//! steps.rs             pre_start steps
//! one_offs.rs          one-off commands
//! ```

pub(crate) mod global;
pub(crate) mod jobs;
pub mod one_offs;
pub(crate) mod replicated;
pub(crate) mod runs;
pub(crate) mod steps;
