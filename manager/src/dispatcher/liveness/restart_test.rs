//! Tests how long a node may be away after it has announced a restart.

use std::time::Duration;

use skep_model::deadlines::{RESTART_GRACE, TASK_LEASE, TASK_LEASE_OVER};
use skep_model::limits::{HEARTBEAT_PERIOD_DEFAULT, HEARTBEATS_MISSED_MAX};
use skep_model::{
    Availability, Change, Meta, Node, NodeId, NodeState, ServiceId, ServiceRelease, ServiceSpec, Task,
    Transaction, VolumePolicy,
};

use crate::dispatcher::dispatcher_test::{arrival, env, task, writer};
use crate::dispatcher::{Arrival, Dispatcher};

const NODE: NodeId = NodeId::new(1);

async fn restarting() -> Dispatcher {
    let env = env();
    let dispatcher = Dispatcher::new(env.clone(), writer(&env).await, 0);
    connect(&dispatcher).await;
    dispatcher.restarting(NODE).await.unwrap();
    dispatcher
}

async fn connect(dispatcher: &Dispatcher) {
    drop(dispatcher.session(NODE, arrival(&dispatcher.env)).await.unwrap());
    assert_eq!(state(dispatcher), NodeState::Ready);
}

fn state(dispatcher: &Dispatcher) -> NodeState {
    dispatcher.writer.view().node(NODE).unwrap().status.state
}

async fn assert_down_after(dispatcher: &Dispatcher, time: Duration) {
    dispatcher.env.sleep(time).await;
    assert_ne!(state(dispatcher), NodeState::Down);
    // The leader looks twice in a period. It needs one look to miss the node, and one to mark it.
    dispatcher.env.sleep(HEARTBEAT_PERIOD_DEFAULT * 3 / 2).await;
    assert_eq!(state(dispatcher), NodeState::Down);
}

#[tokio::test(start_paused = true)]
async fn a_repeated_notice_does_not_extend_the_grace_period() {
    let dispatcher = restarting().await;
    dispatcher.env.sleep(RESTART_GRACE / 2).await;
    dispatcher.restarting(NODE).await.unwrap();
    assert_down_after(&dispatcher, RESTART_GRACE / 2).await;
}

#[tokio::test(start_paused = true)]
async fn each_restart_has_its_own_grace_period() {
    let dispatcher = restarting().await;
    dispatcher.env.sleep(RESTART_GRACE / 2).await;
    connect(&dispatcher).await;
    dispatcher.restarting(NODE).await.unwrap();
    assert_down_after(&dispatcher, RESTART_GRACE).await;
}

#[tokio::test(start_paused = true)]
async fn a_new_leader_knows_of_the_restart() {
    let writer = restarting().await.writer.clone();
    assert_down_after(&Dispatcher::new(env(), writer, 0), RESTART_GRACE).await;
}

#[tokio::test(start_paused = true)]
async fn the_grace_period_ends_when_the_node_is_back() {
    let dispatcher = restarting().await;
    connect(&dispatcher).await;
    assert_down_after(&dispatcher, HEARTBEAT_PERIOD_DEFAULT * HEARTBEATS_MISSED_MAX).await;
}

#[tokio::test(start_paused = true)]
async fn a_host_that_shuts_down_stays_down() {
    let dispatcher = restarting().await;
    assert_down_after(&dispatcher, RESTART_GRACE).await;
    drop(dispatcher.session(NODE, Arrival { leaving: true, ..arrival(&dispatcher.env) }).await.unwrap());
    dispatcher.restarting(NODE).await.unwrap();
    assert_eq!(state(&dispatcher), NodeState::Down);
}

async fn restarting_with_a_lease() -> Dispatcher {
    let dispatcher = restarting().await;
    let volume_policies = vec![VolumePolicy { auto_failover: true, ..VolumePolicy::default() }];
    let spec = ServiceSpec { volume_policies, ..ServiceSpec::default() }.into();
    let release = ServiceRelease { service: ServiceId::new(2), spec_version: 1, meta: Meta::default(), spec };
    let leased = Task { service: release.service, ..task(1) };
    let changes = vec![Change::Create(release.into()), Change::Create(leased.into())];
    dispatcher.writer.write(Transaction { changes }).await.unwrap();
    dispatcher
}

async fn assert_lease_over_after(dispatcher: &Dispatcher, time: Duration) {
    let is_over = || dispatcher.writer.view().node(NODE).unwrap().status.lease_expired;
    dispatcher.env.sleep(time).await;
    assert!(!is_over());
    dispatcher.env.sleep(HEARTBEAT_PERIOD_DEFAULT * 3 / 2).await;
    assert!(is_over());
}

#[tokio::test(start_paused = true)]
async fn the_grace_period_ends_with_the_lease_of_a_task() {
    assert_down_after(&restarting_with_a_lease().await, TASK_LEASE).await;
}

#[tokio::test(start_paused = true)]
async fn a_lease_runs_out_during_the_grace_period() {
    assert_lease_over_after(&restarting_with_a_lease().await, TASK_LEASE_OVER).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_was_back_between_two_looks_has_a_new_lease() {
    for leaving in [false, true] {
        let dispatcher = restarting_with_a_lease().await;
        dispatcher.env.sleep(TASK_LEASE / 2).await;
        connect(&dispatcher).await;
        drop(dispatcher.session(NODE, Arrival { leaving, ..arrival(&dispatcher.env) }).await.unwrap());
        dispatcher.restarting(NODE).await.unwrap();
        assert_lease_over_after(&dispatcher, TASK_LEASE_OVER).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_drain_ends_the_grace_period() {
    let dispatcher = restarting().await;
    dispatcher.env.sleep(RESTART_GRACE / 2).await;
    let mut node = Node::clone(dispatcher.writer.view().node(NODE).unwrap());
    node.spec.availability = Availability::Drain;
    dispatcher.writer.write(Transaction { changes: vec![Change::Update(node.into())] }).await.unwrap();
    dispatcher.env.sleep(HEARTBEAT_PERIOD_DEFAULT).await;
    assert_eq!(state(&dispatcher), NodeState::Down);
}
