//! A layer over tokio: tasks, time, random numbers, watched values, backoff and logging.
//!
//! Components reach everything that the simulator must control through [`Env`]. The rules are in
//! `tests/sim/README.md`, and the `clippy.toml` in the root directory enforces most of them.
//!
//! ```text
//! env.rs         tasks, time and random numbers of a component; task.rs, blocking.rs, clock.rs, random.rs
//! own_thread.rs  urgent work with a thread of its own
//! latest.rs      a value that can be watched; duplex.rs: a channel in both directions
//! telemetry.rs logging
//! sim/         replaces what starts tasks in the simulator
//! ```

mod blocking;
mod clock;
mod duplex;
mod env;
mod latest;
mod own_thread;
mod random;
#[cfg(feature = "sim")]
pub mod sim;
mod task;
pub mod telemetry;

pub use blocking::spawn_blocking;
#[cfg(feature = "testing")]
pub use clock::SteeredClock;
pub use clock::{Clock, SystemClock};
pub use duplex::Duplex;
pub use env::{Env, TimedOut};
pub use latest::Latest;
pub use own_thread::{raise_priority, reset_priority, with_low_priority};
pub use random::Random;
pub use skep_backoff::Backoff;
pub use task::{Lost, Task};
pub use tokio_util::sync::CancellationToken as Shutdown;
