//! Counts how far a transfer has come.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};

use parking_lot::Mutex;

/// The state of a layer in a transfer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(u8)]
pub enum LayerStep {
    /// The layer waits until others are done.
    #[default]
    Waiting,
    /// The layer is being transferred.
    Moving,
    /// The connection was lost. The transfer continues by itself in a moment.
    Retrying,
    /// The transfer of the layer is complete.
    Done,
    /// The destination already had the layer.
    Exists,
}

impl LayerStep {
    const ALL: [Self; 5] = [Self::Waiting, Self::Moving, Self::Retrying, Self::Done, Self::Exists];
}

/// The progress of one layer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LayerProgress {
    /// The first twelve digits of the layer's digest.
    pub id: String,
    /// The state of the layer.
    pub step: LayerStep,
    /// Compressed bytes transferred so far.
    pub moved: u64,
    /// Compressed size in bytes. 0 while it is unknown.
    pub total: u64,
}

/// All layers of a transfer, the lowest one first. Empty until the manifest has arrived.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    pub layers: Vec<LayerProgress>,
}

impl Snapshot {
    /// Bytes transferred so far, and the total. Layers that the destination already had do not count.
    pub fn bytes(&self) -> (u64, u64) {
        let moving = self.layers.iter().filter(|layer| layer.step != LayerStep::Exists);
        moving.fold((0, 0), |(moved, total), layer| (moved + layer.moved, total + layer.total))
    }
}

/// Shared counters of a transfer. Cheap to clone and to read.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<Mutex<Vec<Arc<LayerCounter>>>>);

impl Progress {
    /// The current progress.
    pub fn snapshot(&self) -> Snapshot {
        Snapshot { layers: self.0.lock().iter().map(|layer| layer.now()).collect() }
    }

    /// Starts counting these layers, each given as the first digits of its digest and its compressed size.
    pub(crate) fn start(&self, layers: impl Iterator<Item = (String, u64)>) -> Vec<Arc<LayerCounter>> {
        let counters: Vec<_> = layers.map(|(id, total)| Arc::new(LayerCounter::new(id, total))).collect();
        self.0.lock().clone_from(&counters);
        counters
    }
}

/// The counters of one layer.
#[derive(Debug)]
pub(crate) struct LayerCounter {
    id: String,
    total: AtomicU64,
    moved: AtomicU64,
    step: AtomicU8,
}

impl LayerCounter {
    fn new(id: String, total: u64) -> Self {
        Self { id, total: total.into(), moved: 0.into(), step: (LayerStep::Waiting as u8).into() }
    }

    pub(crate) fn set(&self, step: LayerStep) {
        self.step.store(step as u8, Ordering::Relaxed);
    }

    pub(crate) fn set_total(&self, total: u64) {
        self.total.store(total, Ordering::Relaxed);
    }

    pub(crate) fn set_moved(&self, moved: u64) {
        self.moved.store(moved, Ordering::Relaxed);
    }

    pub(crate) fn add(&self, bytes: u64) {
        self.moved.fetch_add(bytes, Ordering::Relaxed);
    }

    fn now(&self) -> LayerProgress {
        let step = LayerStep::ALL.get(usize::from(self.step.load(Ordering::Relaxed)));
        LayerProgress {
            id: self.id.clone(),
            step: step.copied().unwrap_or_default(),
            moved: self.moved.load(Ordering::Relaxed),
            total: self.total.load(Ordering::Relaxed),
        }
    }
}

/// The short form of a digest that users see.
pub(crate) fn short(digest: &str) -> String {
    digest.rsplit(':').next().unwrap_or_default().chars().take(12).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_exists_already_does_not_count() {
        let progress = Progress::default();
        let counters = progress.start([("a".to_owned(), 10), ("b".to_owned(), 20)].into_iter());
        counters[0].set(LayerStep::Exists);
        counters[1].set(LayerStep::Moving);
        counters[1].add(5);
        assert_eq!(progress.snapshot().bytes(), (5, 20));
        assert_eq!(progress.snapshot().layers[1].step, LayerStep::Moving);
        assert_eq!(short("sha256:0123456789abcdef"), "0123456789ab");
    }
}
