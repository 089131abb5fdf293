//! Records which managers the leader cannot replicate to, so that every manager can tell users.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Change, Node, NodeState, Transaction};
use skep_raft::RaftNode;
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

/// How long a manager must not have answered Raft's heartbeats, of which there are ten a second.
const SILENT_FOR: Duration = Duration::from_secs(5);
const PERIOD: Duration = Duration::from_secs(1);

/// Runs until it is dropped, which happens when leadership is lost.
pub(crate) async fn keep(env: Env, writer: StoreWriter, raft: RaftNode) {
    let began = env.uptime();
    loop {
        let seen = writer.store().version().get_versioned().0;
        let (silences, leads_for) = (raft.follower_silences(), env.uptime().saturating_sub(began));
        let view = writer.view();
        let changes = |view: &View| -> Vec<Change> {
            let changed = view.managers().filter_map(|node| marked(node, &silences, leads_for));
            changed.map(|node| Change::Update(node.into())).collect()
        };
        if !changes(&view).is_empty() {
            let written =
                writer.change(|view| Ok::<_, WriteError>((Transaction { changes: changes(view) }, ())));
            if let Err(error) = written.await {
                tracing::warn!(%error, "the reachability of managers could not be stored; trying again");
            }
        }
        if view.managers().nth(1).is_none() {
            drop(view);
            writer.store().version().changed(seen).await;
        }
        env.sleep(PERIOD).await;
    }
}

/// The node with its new mark; none if that stays. One that is down shows as unreachable anyway.
fn marked(node: &Node, silences: &BTreeMap<u64, Option<Duration>>, leads_for: Duration) -> Option<Node> {
    let raft_unreachable = match silences.get(&node.manager.as_ref()?.raft_id) {
        None => false,
        Some(Some(silence)) if *silence < SILENT_FOR => false,
        _ if leads_for >= SILENT_FOR && node.status.state == NodeState::Ready => true,
        _ => return None,
    };
    (raft_unreachable != node.status.raft_unreachable).then(|| {
        let mut node = node.clone();
        node.status.raft_unreachable = raft_unreachable;
        node
    })
}
