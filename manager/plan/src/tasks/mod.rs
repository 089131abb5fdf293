//! How tasks are created, replaced and ended. The planners of all phases use this.
//!
//! ```text
//! slots.rs             the slots of a service, and which nodes keep or accept tasks
//! new_task.rs          the first task of a slot, and the end of a task
//! replacement.rs       every other task
//! stop_order.rs        which services outlast others when they stop together
//! handover/            when a running task may stop for its replacement; drains
//! ```

pub(crate) mod handover;
pub(crate) mod new_task;
pub(crate) mod replacement;
pub(crate) mod slots;
pub(crate) mod stop_order;
