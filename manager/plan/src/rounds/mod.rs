//! Runs the planners, and writes what they decide.
//!
//! ```text
//! reconciler.rs        the interface of planners
//! phases.rs            their order
//! round.rs             one round of all planners
//! driver.rs            the loop that waits, plans and writes
//! delays.rs            how long rounds take
//! ```

pub(crate) mod delays;
pub(crate) mod driver;
pub(crate) mod phases;
pub(crate) mod reconciler;
pub(crate) mod round;
