//! Counts the nodes and tasks that are read from views (feature `testing`). Tests use it to show that work does
//! not grow with the swarm, without measuring time.

#[cfg(feature = "testing")]
thread_local! {
    static VISITS: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Number of nodes and tasks that this thread has read so far.
#[cfg(feature = "testing")]
pub fn visits() -> u64 {
    VISITS.get()
}

/// Counts one object and returns it.
pub(crate) fn visit<T>(object: T) -> T {
    #[cfg(feature = "testing")]
    VISITS.set(VISITS.get() + 1);
    object
}
