//! Who may use the directory of a cache mount.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use parking_lot::Mutex;
use skep_dockerfile::Sharing;
use tokio::sync::{Mutex as Turn, OwnedMutexGuard};

use crate::BuildHost;

/// The directories that commands of this process used alone.
static TURNS: LazyLock<Mutex<BTreeMap<PathBuf, Arc<Turn<()>>>>> = LazyLock::new(Mutex::default);

/// Finds a directory for every cache by its id, and waits for those that only one command may use at a time.
pub(crate) async fn take<'a>(
    build_host: &dyn BuildHost,
    caches: impl Iterator<Item = (&'a str, Sharing)>,
    turns: &mut Vec<OwnedMutexGuard<()>>,
) -> BTreeMap<String, PathBuf> {
    // In the order of their names, so that two commands never wait for each other. One that has an id twice waits once.
    let caches: BTreeMap<&str, Sharing> = caches.collect();
    let mut dirs = BTreeMap::new();
    for (id, sharing) in caches {
        let mut dir = build_host.cache_directory(id);
        match sharing {
            Sharing::Shared => {}
            Sharing::Locked => turns.push(turn(&dir).lock_owned().await),
            Sharing::Private => {
                let mut number = 1;
                let free = loop {
                    match turn(&dir).try_lock_owned() {
                        Ok(free) => break free,
                        Err(_) => number += 1,
                    }
                    dir = build_host.cache_directory(&format!("{id}#{number}"));
                };
                turns.push(free);
            }
        }
        dirs.insert(id.to_owned(), dir);
    }
    dirs
}

fn turn(dir: &Path) -> Arc<Turn<()>> {
    let mut turns = TURNS.lock();
    // Nobody uses what only this list knows.
    turns.retain(|_, turn| Arc::strong_count(turn) > 1);
    Arc::clone(turns.entry(dir.to_owned()).or_default())
}
