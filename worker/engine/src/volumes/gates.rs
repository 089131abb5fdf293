//! Keeps containers from starting on a volume while it must stand still.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, RwLock};

use super::stored_mount::StoredMount;

/// A lock for each name. Many may pass at once, or one closes it. Several are always taken in the order of their names.
#[derive(Debug, Default)]
pub(crate) struct Gates {
    used: Mutex<BTreeMap<String, Arc<Gate>>>,
}

#[derive(Debug, Default)]
struct Gate {
    lock: Arc<RwLock<()>>,
    closings: AtomicU64,
}

/// Gates that cannot be closed while this exists.
#[derive(Debug)]
pub(crate) struct OpenGates(Vec<(Arc<Gate>, OwnedRwLockReadGuard<()>)>);

/// Gates that are closed while this exists.
#[derive(Debug)]
pub(crate) struct ClosedGates {
    _held: Vec<(Arc<Gate>, OwnedRwLockWriteGuard<()>)>,
}

/// Gates that were open, and how often they had been closed until then.
#[derive(Debug)]
pub(crate) struct GateWatch(Vec<(Arc<Gate>, u64)>);

impl Gates {
    /// Waits until the gates of a container's volumes are open.
    pub(crate) async fn pass(&self, mounts: &[StoredMount]) -> OpenGates {
        let names: Vec<String> = mounts.iter().filter_map(StoredMount::volume).collect();
        let mut held = Vec::new();
        for gate in self.named(names.iter().map(String::as_str).collect()) {
            let guard = Arc::clone(&gate.lock).read_owned().await;
            held.push((gate, guard));
        }
        OpenGates(held)
    }

    /// Waits for those who are passing, and closes the gates.
    pub(crate) async fn close(&self, names: &[String]) -> ClosedGates {
        let mut held = Vec::new();
        for gate in self.named(names.iter().map(String::as_str).collect()) {
            let guard = Arc::clone(&gate.lock).write_owned().await;
            gate.closings.fetch_add(1, Ordering::Relaxed);
            held.push((gate, guard));
        }
        ClosedGates { _held: held }
    }

    fn named(&self, names: BTreeSet<&str>) -> Vec<Arc<Gate>> {
        let mut used = self.used.lock();
        used.retain(|_, gate| Arc::strong_count(gate) > 1);
        names.into_iter().map(|name| Arc::clone(used.entry(name.to_owned()).or_default())).collect()
    }
}

impl OpenGates {
    /// Lets others close the gates again, and notices if they do.
    pub(crate) fn watch(self) -> GateWatch {
        let count = |(gate, _guard): (Arc<Gate>, _)| {
            let closings = gate.closings.load(Ordering::Relaxed);
            (gate, closings)
        };
        GateWatch(self.0.into_iter().map(count).collect())
    }
}

impl GateWatch {
    pub(crate) fn were_closed(&self) -> bool {
        self.0.iter().any(|(gate, closings)| gate.closings.load(Ordering::Relaxed) != *closings)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn a_closed_gate_stops_only_the_users_of_its_volume() {
        let gates = Gates::default();
        let mount = |name: &str| [StoredMount { name: name.into(), ..StoredMount::default() }];
        let (db, other) = (gates.pass(&mount("db")).await.watch(), gates.pass(&mount("other")).await);
        assert!(gates.close(&["other".into()]).now_or_never().is_none());
        let closed = gates.close(&["db".into(), "db".into()]).await;
        assert!(gates.pass(&mount("db")).now_or_never().is_none());
        drop(closed);
        assert!(gates.pass(&mount("db")).now_or_never().is_some());
        assert!(db.were_closed() && !other.watch().were_closed());
    }
}
