//! Groups the tasks of each simulated node, so that a simulated crash can drop all of them at once (feature
//! `sim`).
//!
//! The simulator runs all nodes of a cluster on one single-threaded tokio runtime with paused time. A
//! thread-local variable says to which node the running task belongs. It is set while a task is polled, and
//! tasks inherit it from the task that starts them. Components do not notice any of this.

mod cpu;
mod gate;
mod life;
mod owned;

pub use cpu::Cpu;
pub use gate::Gate;
pub use life::Life;
pub use owned::{spawn, spawn_outside};
