//! The swarm's data format, which every manager must be able to read. It is raised once all managers have
//! been upgraded, unless `skep swarm upgrade` still holds it back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{Change, Cluster, Node, Transaction};
use skep_raft::RaftNode;
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};
use skep_wire::FORMAT;

use crate::consensus::leader_calls::LeaderCalls;

/// Time between two checks while some manager runs an older version.
const PERIOD: Duration = Duration::from_secs(5);
/// Time limit for a manager's answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs on the leader until the swarm has the newest format.
pub(crate) async fn raise(env: Env, writer: StoreWriter, own: u64, calls: Arc<dyn LeaderCalls>) {
    let mut seen = 0;
    while writer.view().cluster().is_none() {
        seen = writer.store().version().changed(seen).await.0;
    }
    while writer.view().cluster().is_some_and(|cluster| cluster.format < FORMAT) {
        let others = others(&writer.view(), own);
        let asked = others.iter().map(|address| calls.format(address, ANSWER_TIMEOUT));
        let formats: Option<Vec<u32>> = futures::future::join_all(asked).await.into_iter().collect();
        let common = formats.map(|formats| formats.into_iter().fold(FORMAT, u32::min));
        if let Some(common) = common
            && let Err(error) = write(&writer, (own, &others), common).await
        {
            tracing::warn!(%error, "the swarm's data format could not be raised yet; trying again");
        }
        env.sleep(PERIOD).await;
    }
}

/// Marks this manager's log with the newest format, once the swarm uses it.
pub(crate) async fn mark(writer: StoreWriter, raft: RaftNode) {
    let mut seen = 0;
    while writer.view().cluster().is_none_or(|cluster| cluster.format < FORMAT) {
        seen = writer.store().version().changed(seen).await.0;
    }
    if let Err(error) = raft.raise_format(u8::try_from(FORMAT).unwrap_or(u8::MAX)).await {
        tracing::warn!(%error, "this manager's log could not be marked with the new format: an older version of Skep could open it and lose data that it does not know");
    }
}

/// The addresses of all managers except the one with this Raft id.
fn others(view: &View, own: u64) -> BTreeSet<String> {
    let managers = view.managers().filter_map(|node| node.manager.as_ref());
    managers.filter(|manager| manager.raft_id != own).map(|manager| manager.address.clone()).collect()
}

fn is_held(view: &View) -> bool {
    view.nodes().any(|node| node.spec.labels.contains_key(Node::UPGRADE_LABEL))
}

/// Raises the format, unless it is held or another manager has joined since the managers were asked.
async fn write(
    writer: &StoreWriter,
    (own, asked): (u64, &BTreeSet<String>),
    format: u32,
) -> Result<(), WriteError> {
    writer
        .change(|view| {
            let raised = view
                .cluster()
                .filter(|known| known.format < format && others(view, own) == *asked)
                .filter(|_| !is_held(view));
            let raised =
                raised.map(|known| Change::Update(Cluster { format, ..Cluster::clone(known) }.into()));
            if raised.is_some() {
                tracing::info!(format, "every manager can read the new format");
            }
            Ok((Transaction { changes: raised.into_iter().collect() }, ()))
        })
        .await
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use skep_macros::boxed_async;
    use skep_model::{ClusterSpec, ManagerStatus, NodeDescription, NodeId, NodeSpec};
    use skep_raft::{ProposeError, Proposed, ReadError};
    use skep_store::testing::DirectProposer;

    use super::*;
    use crate::ca::{FirstNode, new_swarm};

    /// Another manager, with a changeable format version.
    struct Other(AtomicU32);

    #[boxed_async]
    impl LeaderCalls for Other {
        async fn propose(&self, _: &str, _: &[u8], _: Duration) -> Result<Proposed, ProposeError> {
            Err(ProposeError::Unknown)
        }

        async fn read_index(&self, _: &str, _: Duration) -> Result<u64, ReadError> {
            Err(ReadError::Stopped)
        }

        async fn format(&self, _: &str, _: Duration) -> Option<u32> {
            Some(self.0.load(Ordering::Relaxed)).filter(|format| *format != 0)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn it_is_raised_when_the_last_manager_is_new_and_no_upgrade_holds_it() {
        let env = Env::real();
        let address = |number: u8| format!("10.0.0.{number}:2377");
        let (description, spec) = (NodeDescription::default(), NodeSpec::default());
        let first = FirstNode { description, spec, address: address(1) };
        let swarm = new_swarm(&env, first, ClusterSpec::default()).unwrap();
        let writer = DirectProposer::writer(env.clone());
        writer.write(swarm.transaction).await.unwrap();
        let older = writer.change(|view| -> Result<_, WriteError> {
            let cluster = Cluster { format: 0, ..Cluster::clone(view.cluster().unwrap()) };
            let node = Node::clone(view.nodes().next().unwrap());
            let manager = Some(ManagerStatus { raft_id: 9, address: address(2) });
            let mut second = Node { id: NodeId::new(9), manager, key_digest: "9".into(), ..node };
            second.spec.labels.insert(Node::UPGRADE_LABEL.into(), String::new());
            let changes = vec![Change::Update(cluster.into()), Change::Create(second.into())];
            Ok((Transaction { changes }, ()))
        });
        older.await.unwrap();
        let other = Arc::new(Other(AtomicU32::new(0)));
        let raising = raise(env.clone(), writer.clone(), swarm.raft_id, Arc::clone(&other) as _);
        let raising = env.spawn("format", raising);
        for (answers, expected) in [(0, 0), (FORMAT, 0)] {
            other.0.store(answers, Ordering::Relaxed);
            env.sleep(PERIOD * 3).await;
            assert_eq!(writer.view().cluster().unwrap().format, expected, "the other one reads {answers}");
        }
        other.0.store(0, Ordering::Relaxed);
        let released = writer.change(|view| -> Result<_, WriteError> {
            let node = Node { spec: NodeSpec::default(), ..Node::clone(view.node(NodeId::new(9)).unwrap()) };
            Ok((Transaction { changes: vec![Change::Update(node.into())] }, ()))
        });
        released.await.unwrap();
        for (answers, expected) in [(0, 0), (FORMAT, FORMAT)] {
            other.0.store(answers, Ordering::Relaxed);
            env.sleep(PERIOD * 3).await;
            assert_eq!(writer.view().cluster().unwrap().format, expected, "the other one reads {answers}");
        }
        raising.join().await.unwrap();
    }
}
