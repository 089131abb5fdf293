//! Calls from managers to the leader, over the simulated network.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_macros::boxed_async;
use skep_manager::LeaderCalls;
use skep_model::deadlines;
use skep_raft::{ProposeError, Proposed, RaftNode, ReadError};
use skep_wire::FORMAT;

use crate::birth;
use crate::faults::AT_ANSWER;
use crate::site::Site;
use crate::world::World;

/// Sends one manager's calls.
pub(crate) struct SimCalls {
    world: Weak<World>,
    from: Site,
}

impl SimCalls {
    /// The calls of the manager at `from`.
    pub(crate) fn new(world: &Arc<World>, from: Site) -> Self {
        Self { world: Arc::downgrade(world), from }
    }

    /// Calls the manager at an address. Returns `None` if there is no answer, and `Some(None)` if no manager
    /// runs there.
    async fn ask<T, F>(
        &self,
        address: &str,
        limit: Duration,
        work: impl FnOnce(RaftNode) -> F + Send + 'static,
    ) -> Option<Option<T>>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let world = self.world.upgrade()?;
        let to = birth::manager_at(address, world.managers.count())?;
        if world.managers.running(to, None).is_none() {
            return Some(None);
        }
        let (own, network) = (Arc::clone(&world), world.network.clone());
        drop(world);
        let serve = move || {
            let (life, core) = own.managers.running(to, None)?;
            let lived = life.clone();
            Some(life.spawn(async move {
                let answer = work(core.raft().clone()).await;
                own.faults.strike(&lived, AT_ANSWER);
                answer
            }))
        };
        let asking = network.exchange(self.from, to, serve);
        tokio::time::timeout(limit, asking).await.ok().flatten().map(Some)
    }
}

#[boxed_async]
impl LeaderCalls for SimCalls {
    async fn propose(
        &self,
        address: &str,
        command: &[u8],
        limit: Duration,
    ) -> Result<Proposed, ProposeError> {
        let command = command.to_vec();
        let work =
            move |raft: RaftNode| async move { raft.propose(&command, deadlines::FORWARDED_WRITE).await };
        match self.ask(address, limit, work).await {
            None => Err(ProposeError::Unknown),
            Some(None) => Err(ProposeError::NotLeader { leader: None }),
            // The same as the error codes of the real connection: only these two errors mean that nothing
            // happened.
            Some(Some(Err(ProposeError::NotLeader { .. }))) => Err(ProposeError::NotLeader { leader: None }),
            Some(Some(Err(ProposeError::TooLarge { bytes, max }))) => {
                Err(ProposeError::TooLarge { bytes, max })
            }
            Some(Some(Err(_))) => Err(ProposeError::Unknown),
            Some(Some(Ok(proposed))) => Ok(proposed),
        }
    }

    async fn read_index(&self, address: &str, limit: Duration) -> Result<u64, ReadError> {
        let work = |raft: RaftNode| async move {
            raft.linearizable(deadlines::LEADER_CONFIRMED).await?;
            Ok::<_, ReadError>(raft.metrics().applied.unwrap_or_default())
        };
        let index = self.ask(address, limit, work).await.flatten();
        index.and_then(Result::ok).ok_or(ReadError::NotLeader { leader: None })
    }

    async fn format(&self, address: &str, limit: Duration) -> Option<u32> {
        self.ask(address, limit, |_| async {}).await.flatten().map(|()| FORMAT)
    }
}
