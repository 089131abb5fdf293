//! What callers can wait for when they wait for a container.

/// The condition that ends the wait for a container.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WaitCondition {
    /// The container is not running. Fulfilled at once if it does not run.
    #[default]
    NotRunning,
    /// The container exits the next time.
    NextExit,
    /// The container is removed.
    Removed,
}
