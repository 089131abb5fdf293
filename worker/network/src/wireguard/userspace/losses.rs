//! Counters of lost packets of encrypted networks.

use std::sync::atomic::{AtomicU64, Ordering};

/// Counters of lost packets since the process started.
#[derive(Debug, Default)]
pub(super) struct Losses {
    /// Datagrams from addresses that belong to no node.
    pub(super) strangers: AtomicU64,
    /// Datagrams that were not encrypted with a key of their sender for us, or that were received twice.
    pub(super) refused: AtomicU64,
    /// Packets to an unknown node, or packets that could not be sent.
    pub(super) unsent: AtomicU64,
}

/// Increments a counter.
pub(super) fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

/// Reads a counter.
pub(super) fn counted(counter: &AtomicU64) -> u64 {
    counter.load(Ordering::Relaxed)
}
