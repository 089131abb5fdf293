//! The calls of the API that show what happens. Each directory uses only those below it:
//!
//! ```text
//! monitoring/   explanations (`skep why`), the dashboard's overview, metrics
//! logs/         the output of containers, tasks and services
//! events/       events as they happen, and their journal
//! ```

#![expect(clippy::disallowed_types, reason = "never simulated")]

pub mod events;
pub mod logs;
pub mod monitoring;
