//! Serializes operations on the same volume.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// Runs operations on the same name one after the other. Other names do not wait: mounting a volume from a
/// server that does not answer takes minutes.
#[derive(Debug, Default)]
pub(super) struct VolumeLocks {
    taken: Mutex<BTreeMap<String, Arc<Mutex<()>>>>,
}

impl VolumeLocks {
    /// Runs `work` while nothing else runs for this name.
    pub(super) fn with<T>(&self, name: &str, work: impl FnOnce() -> T) -> T {
        let turn = {
            let mut taken = self.taken.lock();
            taken.retain(|_, turn| Arc::strong_count(turn) > 1);
            Arc::clone(taken.entry(name.to_owned()).or_default())
        };
        let _mine = turn.lock();
        work()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;
    use std::thread;
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_the_same_name_is_waited_for() {
        let locks = VolumeLocks::default();
        let ((says_held, held), (release, released)) = (channel(), channel::<()>());
        let (says_done, done) = channel();
        thread::scope(|scope| {
            let locks = &locks;
            scope.spawn(move || {
                locks.with("slow", || {
                    says_held.send(()).unwrap();
                    released.recv().unwrap();
                });
            });
            held.recv().unwrap();
            assert_eq!(locks.with("other", || 7), 7);
            scope.spawn(move || locks.with("slow", || says_done.send(()).unwrap()));
            assert!(done.recv_timeout(Duration::from_millis(50)).is_err(), "it is somebody else's turn");
            release.send(()).unwrap();
            done.recv().unwrap();
        });
        locks.with("last", || ());
        assert_eq!(locks.taken.lock().len(), 1, "names that nobody works on are forgotten");
    }
}
