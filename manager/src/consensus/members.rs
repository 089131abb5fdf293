//! Keeps Raft's members in line with the managers in the store. The leader adds new managers as learners,
//! gives them a vote once they have caught up, and removes them when they are demoted or removed.
//!
//! How a node changes its role: `controlapi/node.rs` stores the wanted role, and the node is told in its
//! session. A node that is promoted renews its certificate, which makes it a manager in the store, and then
//! the leader adds it to Raft. A manager that is demoted first leaves Raft. Only then is it told its new role
//! and renews its certificate as a worker.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Change, Node, NodeId, NodeRole, NodeState, Transaction};
use skep_raft::{ChangeError, Metrics, RaftNode};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};
use thiserror::Error;

/// Time limit for one membership change.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(10);
/// Time between checks on a member that is catching up.
const CATCH_UP_POLL: Duration = Duration::from_millis(200);
/// Number of log entries that a member may be behind when it gets its vote. This is less than one message
/// carries.
const CAUGHT_UP_ENTRIES: u64 = 64;

/// The next membership change.
#[derive(Clone, Debug, PartialEq, Eq)]
enum MembershipChange {
    /// Adds a manager to Raft as a learner.
    Add { id: u64, address: String },
    /// Changes the address of a member.
    Readdress { id: u64, address: String },
    /// Gives a vote to a member that has caught up.
    Promote { id: u64 },
    /// Removes a member that is no longer a manager.
    Remove { id: u64 },
    /// Hands leadership to another member, because this one is no longer a manager or its disk is full.
    HandOver { to: u64 },
    /// Marks a demoted manager as a worker, after it has left Raft.
    Demoted { node: NodeId },
}

#[derive(Debug, Error)]
enum StepError {
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Runs until it is dropped, which happens when leadership is lost.
pub(crate) async fn keep(env: Env, writer: StoreWriter, raft: RaftNode) {
    loop {
        let seen = writer.store().version().get_versioned().0;
        let (view, metrics) = (writer.view(), raft.metrics());
        if let Some(step) = next_step(&view, &metrics) {
            match take(&writer, &raft, &step).await {
                Ok(()) => tracing::info!(?step, "manager membership changed"),
                Err(error) => {
                    tracing::warn!(?step, %error, "manager membership could not be changed; trying again");
                    env.sleep(CATCH_UP_POLL).await;
                }
            }
            continue;
        }
        let catching_up = metrics.members.values().any(|member| !member.voter);
        tokio::select! {
            biased;
            _ = writer.store().version().changed(seen) => {}
            () = env.sleep(CATCH_UP_POLL), if catching_up => {}
        }
    }
}

async fn take(writer: &StoreWriter, raft: &RaftNode, step: &MembershipChange) -> Result<(), StepError> {
    match step {
        MembershipChange::Add { id, address } => raft.add_learner(*id, address, CHANGE_TIMEOUT).await?,
        MembershipChange::Readdress { id, address } => raft.readdress(*id, address, CHANGE_TIMEOUT).await?,
        MembershipChange::Promote { id } => raft.promote(*id, CHANGE_TIMEOUT).await?,
        MembershipChange::Remove { id } => raft.remove(*id, CHANGE_TIMEOUT).await?,
        MembershipChange::HandOver { to } => raft.transfer_leader(*to, CHANGE_TIMEOUT).await?,
        MembershipChange::Demoted { node } => demoted(writer, *node).await?,
    }
    Ok(())
}

async fn demoted(writer: &StoreWriter, id: NodeId) -> Result<(), WriteError> {
    writer
        .change(|view| {
            let known = view.node(id).filter(|known| known.spec.role == NodeRole::Worker);
            let worker =
                known.map(|known| Node { role: NodeRole::Worker, manager: None, ..Node::clone(known) });
            Ok((
                Transaction { changes: worker.into_iter().map(|node| Change::Update(node.into())).collect() },
                (),
            ))
        })
        .await
}

/// Decides on the next change. Additions come before removals, so that the number of votes does not drop more
/// than necessary.
fn next_step(view: &View, metrics: &Metrics) -> Option<MembershipChange> {
    let wanted: BTreeMap<u64, &str> = view
        .managers()
        .filter(|node| node.spec.role == NodeRole::Manager)
        .filter_map(|node| node.manager.as_ref())
        .map(|manager| (manager.raft_id, manager.address.as_str()))
        .collect();
    let members = &metrics.members;
    let added = wanted.iter().find(|(id, _)| !members.contains_key(id));
    let moved = || {
        wanted.iter().find(|(id, address)| members.get(id).is_some_and(|member| member.address != **address))
    };
    let of = |(id, address): (&u64, &&str)| (*id, (*address).to_owned());
    if let Some((id, address)) = added.map(of) {
        return Some(MembershipChange::Add { id, address });
    }
    if let Some((id, address)) = moved().map(of) {
        return Some(MembershipChange::Readdress { id, address });
    }
    promoted(metrics, &wanted)
        .or_else(|| removed(metrics, &wanted))
        .or_else(|| left(view, metrics))
        .or_else(|| relieved(view, metrics))
}

/// A leader whose disk is full would stop the swarm once its reserve is used up.
fn relieved(view: &View, metrics: &Metrics) -> Option<MembershipChange> {
    view.member(metrics.id).filter(|own| !own.description.can_write())?;
    let is_fit = |id: u64| {
        view.member(id).is_some_and(|node| {
            node.status.state == NodeState::Ready
                && !node.status.raft_unreachable
                && node.description.can_write()
        })
    };
    let heirs = metrics.members.iter().filter(|(id, member)| member.voter && is_fit(**id));
    heirs.max_by_key(|(_, member)| member.matched).map(|(id, _)| MembershipChange::HandOver { to: *id })
}

fn promoted(metrics: &Metrics, wanted: &BTreeMap<u64, &str>) -> Option<MembershipChange> {
    let last = metrics.last_log.unwrap_or_default();
    let mut learners = metrics.members.iter().filter(|(id, member)| !member.voter && wanted.contains_key(id));
    let caught_up = learners.find(|(_, member)| {
        member.matched.is_some_and(|matched| matched.saturating_add(CAUGHT_UP_ENTRIES) >= last)
    });
    caught_up.map(|(id, _)| MembershipChange::Promote { id: *id })
}

fn removed(metrics: &Metrics, wanted: &BTreeMap<u64, &str>) -> Option<MembershipChange> {
    let unwanted: Vec<u64> = metrics.members.keys().copied().filter(|id| !wanted.contains_key(id)).collect();
    if let Some(id) = unwanted.iter().copied().find(|id| *id != metrics.id) {
        return Some(MembershipChange::Remove { id });
    }
    if unwanted.is_empty() {
        return None;
    }
    // Only this member is left to be removed. The most up-to-date member takes over and removes it.
    let heirs = metrics.members.iter().filter(|(id, member)| **id != metrics.id && member.voter);
    heirs.max_by_key(|(_, member)| member.matched).map(|(id, _)| MembershipChange::HandOver { to: *id })
}

/// Finds a demoted manager that has left Raft.
fn left(view: &View, metrics: &Metrics) -> Option<MembershipChange> {
    let gone = |node: &&std::sync::Arc<Node>| {
        let manager = node.manager.as_ref().filter(|_| node.spec.role == NodeRole::Worker);
        manager.is_some_and(|manager| !metrics.members.contains_key(&manager.raft_id))
    };
    view.managers().find(gone).map(|node| MembershipChange::Demoted { node: node.id })
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_model::{ManagerStatus, Meta, NodeDescription, NodeSpec, NodeStatus, Object, Timestamp};
    use skep_raft::{MemberState, Role};
    use skep_store::Store;

    fn manager(id: u64, role: NodeRole) -> Object {
        Node {
            id: NodeId::new(u128::from(id)),
            meta: Meta::default(),
            spec: NodeSpec { role, ..NodeSpec::default() },
            role: NodeRole::Manager,
            description: NodeDescription::default(),
            status: NodeStatus::default(),
            manager: Some(ManagerStatus { raft_id: id, address: format!("host{id}:2377") }),
            key_digest: String::new(),
            certificate: None,
            number: 0,
        }
        .into()
    }

    fn view(nodes: &[(u64, NodeRole)]) -> View {
        let store = Store::default();
        let changes = nodes.iter().map(|(id, role)| Change::Create(manager(*id, *role))).collect();
        store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        store.view()
    }

    fn metrics(members: &[(u64, bool, Option<u64>)]) -> Metrics {
        let state = |&(id, voter, matched): &(u64, bool, Option<u64>)| {
            (id, MemberState { address: format!("host{id}:2377"), voter, matched })
        };
        Metrics {
            id: 1,
            role: Role::Leader,
            term: 1,
            leader: Some(1),
            last_log: Some(1000),
            committed: Some(1000),
            applied: Some(1000),
            snapshot: None,
            purged: None,
            members: members.iter().map(state).collect(),
            failure: None,
        }
    }

    #[test]
    fn a_leader_with_a_full_disk_hands_over_to_one_with_room() {
        let step = |full: [bool; 2]| {
            let (store, mut changes) = (Store::default(), Vec::new());
            for (id, disk_full) in (1..).zip(full) {
                let Object::Node(node) = manager(id, NodeRole::Manager) else { panic!() };
                let mut node = Node::clone(&node);
                (node.status.state, node.description.disk_full) = (NodeState::Ready, disk_full);
                changes.push(Change::Create(node.into()));
            }
            store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
            next_step(&store.view(), &metrics(&[(1, true, Some(1000)), (2, true, Some(1000))]))
        };
        assert_eq!(step([true, false]), Some(MembershipChange::HandOver { to: 2 }));
        assert_eq!([[true, true], [false, true]].map(step), [None, None]);
    }

    #[test]
    fn managers_come_in_catch_up_and_go() {
        use NodeRole::{Manager, Worker};
        let alone = metrics(&[(1, true, Some(1000))]);
        assert_eq!(next_step(&view(&[(1, Manager)]), &alone), None);
        let two = view(&[(1, Manager), (2, Manager)]);
        assert_eq!(
            next_step(&two, &alone),
            Some(MembershipChange::Add { id: 2, address: "host2:2377".into() })
        );
        assert_eq!(next_step(&two, &metrics(&[(1, true, Some(1000)), (2, false, None)])), None);
        assert_eq!(next_step(&two, &metrics(&[(1, true, Some(1000)), (2, false, Some(500))])), None);
        let caught_up = metrics(&[(1, true, Some(1000)), (2, false, Some(990))]);
        assert_eq!(next_step(&two, &caught_up), Some(MembershipChange::Promote { id: 2 }));
        let both = metrics(&[(1, true, Some(1000)), (2, true, Some(1000))]);
        assert_eq!(
            next_step(&view(&[(1, Manager), (2, Worker)]), &both),
            Some(MembershipChange::Remove { id: 2 })
        );
        let demoted = Some(MembershipChange::Demoted { node: NodeId::new(2) });
        assert_eq!(next_step(&view(&[(1, Manager), (2, Worker)]), &alone), demoted);
        assert_eq!(
            next_step(&view(&[(1, Worker), (2, Manager)]), &both),
            Some(MembershipChange::HandOver { to: 2 })
        );
        assert_eq!(next_step(&view(&[(1, Worker)]), &alone), None, "the last one stays");
    }
}
