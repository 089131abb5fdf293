//! The state machine that openraft needs, based on the owner's [`StateMachine`].

use std::io;
use std::sync::Arc;

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder, Snapshot};
use parking_lot::Mutex;

use crate::log_cache::size;
use crate::snapshots::{SnapshotData, Snapshots};
use crate::spawner::{Spawner, run_blocking};
use crate::state_machine::{Committed, SnapshotWriter, StateMachine};
use crate::types::{Entry, LogId, Response, SnapshotMeta, StoredMembership, TypeConfig};

type SnapshotOf = openraft::alias::SnapshotOf<TypeConfig, SnapshotData>;

/// Entries are applied together until they have this many bytes.
const BATCH_BYTES: usize = 128 << 10;

/// Passes commands to the owner, and remembers the last applied entry and the current members.
pub(crate) struct Machine {
    owner: Arc<dyn StateMachine>,
    spawner: Arc<dyn Spawner>,
    snapshots: Snapshots,
    applied: Option<LogId>,
    membership: StoredMembership,
}

impl Machine {
    /// Restores the owner's state from the current snapshot.
    pub(crate) fn load(
        owner: Arc<dyn StateMachine>,
        spawner: Arc<dyn Spawner>,
        snapshots: Snapshots,
    ) -> io::Result<Self> {
        let meta = snapshots.load(|reader| owner.restore(reader))?.unwrap_or_default();
        let (applied, membership) = (meta.last_log_id, meta.last_membership);
        Ok(Self { owner, spawner, snapshots, applied, membership })
    }

    /// The last log id that the loaded snapshot covers.
    pub(crate) fn applied(&self) -> Option<LogId> {
        self.applied
    }

    /// Applies entries together, and then answers those who proposed them.
    fn apply_batch(&mut self, batch: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        let commands: Vec<_> = batch.iter().filter_map(|(entry, _)| committed(entry)).collect();
        let mut responses = self.owner.apply_all(&commands)?.into_iter();
        for (entry, responder) in batch {
            let response = match entry.payload {
                EntryPayload::Blank => Vec::new(),
                EntryPayload::Normal(_) => responses.next().unwrap_or_default(),
                EntryPayload::Membership(membership) => {
                    self.membership = StoredMembership::new(Some(entry.log_id), membership);
                    Vec::new()
                }
            };
            self.applied = Some(entry.log_id);
            if let Some(responder) = responder {
                responder.send(Response(response));
            }
        }
        Ok(())
    }
}

/// The command of an entry, if it has one.
fn committed(entry: &Entry) -> Option<Committed<'_>> {
    let EntryPayload::Normal(command) = &entry.payload else { return None };
    let (index, term) = (entry.log_id.index(), entry.log_id.committed_leader_id().term);
    Some(Committed { index, term, command: command.bytes() })
}

impl RaftStateMachine<TypeConfig> for Machine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while let Some(entry) = entries.try_next().await? {
            bytes += size(&entry.0);
            batch.push(entry);
            if bytes >= BATCH_BYTES {
                self.apply_batch(std::mem::take(&mut batch))?;
                bytes = 0;
                // Heartbeats and votes share this thread.
                tokio::task::yield_now().await;
            }
        }
        self.apply_batch(batch)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() };
        let state = Mutex::new(Some(self.owner.snapshot()));
        Builder { meta, state, snapshots: self.snapshots.clone(), spawner: self.spawner.clone() }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> Result<(), io::Error> {
        let (snapshots, owner, expected) = (self.snapshots.clone(), self.owner.clone(), meta.clone());
        run_blocking(&*self.spawner, "raft-snapshot", move || {
            // The snapshot is first stored and verified to its end. Only then does the state change.
            snapshots.adopt(&expected, snapshot)?;
            let found = snapshots.load(|reader| owner.restore(reader))?;
            if found.as_ref() != Some(&expected) {
                return Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    "the snapshot covers other entries than its sender said",
                ));
            }
            Ok(())
        })
        .await?;
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf>, io::Error> {
        Ok(self.snapshots.current()?.map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

/// A captured state that has not been written yet.
pub(crate) struct Builder {
    meta: SnapshotMeta,
    /// In a lock only because openraft shares builders between threads.
    state: Mutex<Option<SnapshotWriter>>,
    snapshots: Snapshots,
    spawner: Arc<dyn Spawner>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf, io::Error> {
        let state = self.state.get_mut().take();
        let state = state.ok_or_else(|| io::Error::other("this snapshot was already written"))?;
        let (snapshots, meta) = (self.snapshots.clone(), self.meta.clone());
        let built = run_blocking(&*self.spawner, "raft-snapshot", move || snapshots.build(&meta, state));
        let (meta, snapshot) = built.await?;
        Ok(Snapshot { meta, snapshot })
    }
}
