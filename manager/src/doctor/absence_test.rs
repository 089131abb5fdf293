//! Tests which findings become alerts when a node is away, and the advice about replicas on one host.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Availability, Bearing, Change, Finding, ManagerStatus, Node, NodeId, NodeMessage, NodeState, ServiceMode,
    Task, TaskError, TaskState, Timestamp,
};
use skep_store::Store;

use super::{Answer, Evidence, surveyed};
use crate::objects_test::{node, service, task, write};

/// The findings so many seconds after node 2 got its state, with the tasks of one service. It answers if it is ready.
fn found(seconds: u64, change: impl Fn(&mut Node), tasks: Vec<Task>) -> Vec<Finding> {
    let (store, mut away) = (Store::default(), node(2, 2, "10.0.0.2", NodeState::Down));
    change(&mut away);
    let now = away.status.since.plus(Duration::from_secs(seconds));
    let heard =
        [1, 2].into_iter().filter(|id| *id == 1 || away.status.state == NodeState::Ready).map(NodeId::new);
    let answers = heard.map(|id| (id, Arc::new(Answer::default()))).collect();
    let mut service = service(1, &[], 0);
    Arc::make_mut(&mut service.spec).mode = ServiceMode::Replicated { replicas: 2 };
    let objects = [node(1, 1, "10.0.0.1", NodeState::Ready).into(), away.into(), service.into()];
    write(&store, objects.into_iter().chain(tasks.into_iter().map(Into::into)).map(Change::Create).collect());
    let (view, (connected, proxies)) = (store.view(), Default::default());
    surveyed(&Evidence { view: &view, now, root_ends: None::<Timestamp>, connected, answers, proxies })
        .findings
}

fn running(id: u128, node: u128) -> Task {
    let mut task = task(id, 1, node, &[]);
    (task.slot, task.status.state) = (id as u32, TaskState::Running);
    task
}

/// The topics of the incidents, if a task waits for node 2.
fn incidents(seconds: u64, change: impl Fn(&mut Node)) -> Vec<String> {
    let mut waiting = Task { node: None, ..running(2, 1) };
    waiting.status.state = TaskState::Pending;
    waiting.status.error = Some(TaskError::Other { text: "no suitable node".into() }.into());
    let all = found(seconds, change, vec![running(1, 2), waiting]).into_iter();
    all.filter(|finding| finding.bearing == Bearing::Incident).map(|finding| finding.topic).collect()
}

#[test]
fn a_lost_node_is_one_incident_and_an_announced_absence_none() {
    assert_eq!(incidents(60, |_| ()), ["down"]);
    let restarts = |node: &mut Node| {
        (node.status.state, node.status.message) = (NodeState::Unknown, NodeMessage::Restarting)
    };
    let reboots = |node: &mut Node| node.status.message = NodeMessage::ShuttingDown;
    assert!(incidents(60, restarts).is_empty());
    let with_a_replica_left = found(290, reboots, vec![running(1, 2), running(2, 1)]);
    assert!(with_a_replica_left.iter().all(|finding| finding.bearing != Bearing::Incident));
    assert_eq!(incidents(290, reboots), ["blocked"], "the service is down, which nothing else would tell");
    assert_eq!(incidents(310, reboots), ["down"]);
}

#[test]
fn a_drained_worker_may_be_off_but_hides_nothing() {
    let drained = |node: &mut Node| node.spec.availability = Availability::Drain;
    assert_eq!(incidents(600, drained), ["blocked"]);
    let only_manages = |node: &mut Node| {
        (node.spec.availability, node.manager) = (Availability::Drain, Some(ManagerStatus::default()))
    };
    assert_eq!(incidents(600, only_manages), ["down"]);
}

#[test]
fn replicas_on_one_host_get_advice() {
    let with = |second| {
        found(0, |node| node.status.state = NodeState::Ready, vec![running(1, 1), running(2, second)])
    };
    assert_eq!(with(2), []);
    let advice = with(1).pop().unwrap();
    assert!(advice.bearing == Bearing::Advice && advice.fix.contains("skep service rebalance"), "{advice}");
}
