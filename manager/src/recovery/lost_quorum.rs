//! Recovers a swarm that has lost most of its managers. It works on a copy of the log, which replaces the log
//! once it is known to work.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rustix::fs::{CWD, RenameFlags, renameat_with};
use skep_log::{Keys, RealDisk};
use skep_macros::boxed_async;
use skep_model::{
    Change, Cluster, ClusterId, Node, NodeId, NodeMessage, NodeState, NodeStatus, Timestamp, Transaction,
};
use skep_raft::{
    OpenError, Options, ProposeError, Proposed, RaftMessage, ReadError, Transport, TransportError,
    become_only_member,
};
use skep_runtime::Env;
use skep_store::{View, WriteError};
use thiserror::Error;

use crate::consensus::leader_calls::LeaderCalls;
use crate::core::Core;

/// Time limit for the recovered manager to become the only leader and to read its whole log.
const LEAD_TIMEOUT: Duration = Duration::from_secs(60);

/// The remaining manager, which becomes the only one.
#[derive(Debug)]
pub struct Survivor {
    /// Spawns tasks and gives time and random numbers.
    pub env: Env,
    /// The id of its swarm.
    pub cluster: ClusterId,
    /// The id of its node.
    pub node: NodeId,
    pub raft_id: u64,
    /// The directory with its log and snapshot. Nothing else may have them open.
    pub directory: PathBuf,
    /// The keys that encrypt them.
    pub keys: Keys,
    /// The new epoch.
    pub epoch: u64,
    /// The address at which other members will reach it, `address:port`.
    pub address: String,
}

/// The swarm could not be recovered. Nothing was changed.
#[derive(Debug, Error)]
pub enum RecoverError {
    /// The log cannot be used.
    #[error(transparent)]
    Log(#[from] OpenError),
    /// A file operation failed.
    #[error("{what}: {source}")]
    File {
        /// The operation.
        what: String,
        /// Why it failed.
        source: io::Error,
    },
    /// The recovered copy of the log does not work.
    #[error("the recovered copy of the log does not work: {0}; the log itself was not changed")]
    NotLeading(#[source] ReadError),
    /// The new state could not be written to the recovered copy.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Makes this manager the only one of the swarm, with the state that it knows. Services, tasks and workers
/// stay; the other managers become workers if they return.
///
/// `swap` is called after the copy was found to work, and before it is used. It must record the new epoch, so
/// that a restarted daemon knows about it. Returns the path where the old log is kept.
///
/// # Errors
/// See [`RecoverError`]. Nothing has changed then.
pub async fn recover(
    survivor: Survivor,
    swap: impl FnOnce() -> Result<(), RecoverError>,
) -> Result<PathBuf, RecoverError> {
    let copy = survivor.directory.with_extension("recovering");
    remove(&copy)?;
    copy_directory(&survivor.directory, &copy)?;
    let proven = prove(&survivor, &copy).await;
    if let Err(error) = proven {
        remove(&copy)?;
        return Err(error);
    }
    // Everything that can fail comes before the swap. The copy already gets the name under which the old log
    // will be kept.
    let kept = free_name(&survivor.directory, survivor.env.now());
    rename(&copy, &kept)?;
    if let Err(error) = swap() {
        remove(&kept)?;
        return Err(error);
    }
    // Exchange the two in one step, so that the manager always has a log, even after a crash.
    exchange(&survivor.directory, &kept)?;
    Ok(kept)
}

/// A free path for the old log, named after the current second or the next free one.
fn free_name(directory: &Path, now: Timestamp) -> PathBuf {
    let mut seconds = now.as_nanos() / 1_000_000_000;
    loop {
        let name = directory.with_extension(format!("before-{seconds}"));
        if !name.exists() {
            return name;
        }
        seconds += 1;
    }
}

/// Starts the copy as the only member, reads all of it, and records the new set of managers.
async fn prove(survivor: &Survivor, copy: &Path) -> Result<(), RecoverError> {
    let disk = RealDisk::open(copy).map_err(file(format!("open {}", copy.display())))?;
    let (keys, cluster) = (survivor.keys.clone(), survivor.cluster.value());
    let mut options = Options::new(survivor.raft_id, Arc::new(disk), keys, cluster);
    become_only_member(&options, &survivor.address)?;
    options.epoch = survivor.epoch;
    let unreachable = Arc::new(Unreachable);
    let core = Core::open(survivor.env.clone(), options, Arc::clone(&unreachable) as _, unreachable).await?;
    let led = core.quorum().read_barrier(LEAD_TIMEOUT).await;
    let written = match led {
        Ok(()) => alone(&core, survivor).await,
        Err(error) => Err(RecoverError::NotLeading(error)),
    };
    core.stop().await;
    written
}

async fn alone(core: &Core, survivor: &Survivor) -> Result<(), RecoverError> {
    let now = survivor.env.now();
    let written = core.writer().change(|view| Ok((transaction(view, survivor, now), ())));
    Ok(written.await.map_err(|error: WriteError| error)?)
}

fn transaction(view: &View, survivor: &Survivor, now: Timestamp) -> Transaction {
    let own = view.nodes().filter(|node| node.id == survivor.node).map(|node| {
        let mut node = Node::clone(node);
        if let Some(manager) = &mut node.manager {
            manager.address.clone_from(&survivor.address);
        }
        node
    });
    let others = view.managers().filter(|node| node.id != survivor.node);
    let others = others.map(|node| {
        let mut node = Node::clone(node).into_worker();
        let message = NodeMessage::LeftBehind;
        node.status = NodeStatus { state: NodeState::Unknown, message, since: now, ..node.status };
        node
    });
    let cluster = view.cluster().map(|cluster| Cluster { epoch: survivor.epoch, ..Cluster::clone(cluster) });
    let changes = own.chain(others).map(|node| Change::Update(node.into()));
    Transaction { changes: changes.chain(cluster.map(|cluster| Change::Update(cluster.into()))).collect() }
}

/// Stands in for the other managers, which cannot be reached.
struct Unreachable;

#[boxed_async]
impl Transport for Unreachable {
    async fn call(&self, _: u64, address: &str, _: RaftMessage) -> Result<Vec<u8>, TransportError> {
        Err(TransportError::Unreachable(address.to_owned()))
    }
}

#[boxed_async]
impl LeaderCalls for Unreachable {
    async fn propose(&self, _: &str, _: &[u8], _: Duration) -> Result<Proposed, ProposeError> {
        Err(ProposeError::NotLeader { leader: None })
    }

    async fn read_index(&self, _: &str, _: Duration) -> Result<u64, ReadError> {
        Err(ReadError::NotLeader { leader: None })
    }

    async fn format(&self, _: &str, _: Duration) -> Option<u32> {
        None
    }
}

fn file(what: String) -> impl FnOnce(io::Error) -> RecoverError {
    move |source| RecoverError::File { what, source }
}

/// Copies all files and syncs them to disk. The directory of a log has no subdirectories.
fn copy_directory(from: &Path, to: &Path) -> Result<(), RecoverError> {
    let copy = || {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            if entry.file_type()?.is_file() {
                let target = to.join(entry.file_name());
                fs::copy(entry.path(), &target)?;
                fs::File::open(target)?.sync_all()?;
            }
        }
        skep_files::sync_directory(to)
    };
    copy().map_err(file(format!("copy {} to {}", from.display(), to.display())))
}

fn exchange(one: &Path, other: &Path) -> Result<(), RecoverError> {
    let exchanged = || {
        renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE)?;
        skep_files::sync_parent(one)
    };
    exchanged().map_err(file(format!("exchange {} and {}", one.display(), other.display())))
}

fn rename(from: &Path, to: &Path) -> Result<(), RecoverError> {
    skep_files::rename_synced(from, to).map_err(file(format!(
        "rename {} to {}",
        from.display(),
        to.display()
    )))
}

#[expect(
    clippy::disallowed_methods,
    reason = "only the manager writes to these directories, and they are flat"
)]
fn remove(path: &Path) -> Result<(), RecoverError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(file(format!("remove {}", path.display()))(error))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_change_places() {
        let parent = tempfile::tempdir().unwrap();
        let (log, copy) = (parent.path().join("log"), parent.path().join("log.recovering"));
        fs::create_dir(&log).unwrap();
        fs::write(log.join("segment"), "old").unwrap();
        copy_directory(&log, &copy).unwrap();
        fs::write(copy.join("segment"), "new").unwrap();
        exchange(&log, &copy).unwrap();
        assert_eq!(fs::read_to_string(log.join("segment")).unwrap(), "new");
        assert_eq!(fs::read_to_string(copy.join("segment")).unwrap(), "old");
    }

    #[test]
    fn two_recoveries_in_a_second_keep_two_logs() {
        let parent = tempfile::tempdir().unwrap();
        let log = parent.path().join("log");
        let now = Timestamp::from_nanos(7_900_000_000);
        for expected in ["log.before-7", "log.before-8"] {
            let name = free_name(&log, now);
            assert_eq!(name, parent.path().join(expected));
            fs::create_dir(name).unwrap();
        }
    }
}
