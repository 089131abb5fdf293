//! Tells operators what is wrong. Nothing here changes a service or a task.
//!
//! ```text
//! health/              the state and the problems of a service
//! alerts/              which findings of the doctor become alerts, and when they end
//! ```

pub mod alerts;
pub mod health;
