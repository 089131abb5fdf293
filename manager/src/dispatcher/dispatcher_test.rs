//! Tests of the dispatcher with a store without Raft.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::StreamExt;
use skep_model::{
    Change, Meta, Node, NodeDescription, NodeId, NodeReport, NodeRole, NodeSpec, NodeState, NodeStatus,
    Object, ServiceId, ServiceRelease, ServiceSpec, SessionId, Task, TaskId, TaskReport, TaskState,
    TaskStatus, Timestamp, Transaction, limits,
};
use skep_runtime::{Clock, Env, Latest, Random, SteeredClock};
use skep_store::testing::DirectProposer;
use skep_store::{Command, ProposeError, Proposer, Store, StoreWriter};

use super::{Arrival, DispatchError, Dispatcher};

const NODE: NodeId = NodeId::new(1);

pub(super) fn env() -> Env {
    Env::new(Arc::new(SteeredClock::starting_at(Timestamp::from_nanos(1 << 60))), Random::seeded(1))
}

async fn write(writer: &StoreWriter, changes: Vec<Change>) {
    writer.write(Transaction { changes }).await.unwrap();
}

pub(super) fn node(id: NodeId) -> Node {
    Node {
        id,
        meta: Meta::default(),
        spec: NodeSpec::default(),
        role: NodeRole::Worker,
        description: NodeDescription::default(),
        status: NodeStatus::default(),
        key_digest: String::new(),
        certificate: None,
        number: 0,
        manager: None,
    }
}

/// A store with one node and one service release.
pub(super) async fn writer(env: &Env) -> StoreWriter {
    let writer = DirectProposer::writer(env.clone());
    let spec = Arc::new(ServiceSpec { name: "web".into(), ..ServiceSpec::default() });
    let release = ServiceRelease { service: ServiceId::new(1), spec_version: 1, meta: Meta::default(), spec };
    write(&writer, vec![Change::Create(node(NODE).into()), Change::Create(release.into())]).await;
    writer
}

pub(super) fn task(id: u128) -> Task {
    Task {
        node: Some(NODE),
        status: TaskStatus { state: TaskState::Assigned, ..TaskStatus::default() },
        ..Task::new(TaskId::new(id), ServiceId::new(1), 1, 1)
    }
}

pub(super) fn arrival(env: &Env) -> Arrival {
    let description = NodeDescription { hostname: "host1".into(), ..NodeDescription::default() };
    Arrival { address: "10.0.0.1".into(), description, clock: env.now(), ..Arrival::default() }
}

#[tokio::test(start_paused = true)]
async fn a_clock_that_is_not_right_is_noted_until_it_is() {
    let env = env();
    let writer = writer(&env).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let ahead = || writer.view().node(NODE).unwrap().status.clock_ahead_ms;
    let off = Arrival { clock: env.now().plus(Duration::from_secs(90)), ..arrival(&env) };
    let _first = dispatcher.session(NODE, off).await.unwrap();
    assert_eq!(ahead(), 90_000);
    let _second = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    assert_eq!(ahead(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_late_call_is_not_taken_for_a_wrong_clock() {
    let env = env();
    let writer = writer(&env).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let _first = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let (greeting, version) = (arrival(&env), writer.view().version());
    env.sleep(Duration::from_secs(3)).await;
    let connect = async |second_time| {
        let mut updates = dispatcher.session(NODE, greeting.clone()).await.unwrap();
        dispatcher.clock(NODE, updates.next().await.unwrap().session.id, second_time).await.unwrap();
    };
    connect(env.now().plus(Duration::from_secs(2))).await;
    assert_eq!(writer.view().version(), version, "late both ways, and nothing is written");
    connect(greeting.clock).await;
    assert_eq!(writer.view().node(NODE).unwrap().status.clock_ahead_ms, -3000, "this one is behind");
}

#[tokio::test(start_paused = true)]
async fn a_session_gets_everything_then_differences() {
    let env = env();
    let writer = writer(&env).await;
    write(&writer, vec![Change::Create(task(1).into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let first = updates.next().await.unwrap();
    assert!(first.complete && first.endpoints.is_some());
    assert_eq!(first.assign.iter().map(|task| task.id).collect::<Vec<_>>(), [TaskId::new(1)]);
    let node = writer.view().node(NODE).unwrap().clone();
    assert_eq!((node.status.state, node.description.hostname.as_str()), (NodeState::Ready, "host1"));

    write(&writer, vec![Change::Create(task(2).into())]).await;
    let second = updates.next().await.unwrap();
    assert!(!second.complete);
    assert_eq!(second.assign.iter().map(|task| task.id).collect::<Vec<_>>(), [TaskId::new(2)]);

    let version = writer.view().task(TaskId::new(1)).unwrap().meta.version;
    write(&writer, vec![Change::Remove { key: skep_model::ObjectKey::Task(TaskId::new(1)), version }]).await;
    assert_eq!(updates.next().await.unwrap().forget, [TaskId::new(1)]);
}

#[tokio::test(start_paused = true)]
async fn reports_move_tasks_forward_only_and_only_from_their_node() {
    let env = env();
    let writer = writer(&env).await;
    write(&writer, vec![Change::Create(task(1).into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let session = updates.next().await.unwrap().session.id;
    let report =
        |state| TaskReport { task: TaskId::new(1), status: TaskStatus { state, ..TaskStatus::default() } };
    let state = || writer.view().task(TaskId::new(1)).unwrap().status.state;

    dispatcher.report(NODE, session, 0, vec![report(TaskState::Running)]).await.unwrap();
    assert_eq!(state(), TaskState::Running);
    dispatcher.report(NODE, session, 0, vec![report(TaskState::Starting)]).await.unwrap();
    assert_eq!(state(), TaskState::Running);
    let stranger = dispatcher.report(NODE, SessionId::new(9), 0, vec![report(TaskState::Failed)]).await;
    assert!(matches!(stranger, Err(DispatchError::NoSession(_))));
    let unknown = dispatcher.session(NodeId::new(9), arrival(&env)).await;
    assert!(matches!(unknown.err(), Some(DispatchError::UnknownNode(_))));
}

#[tokio::test(start_paused = true)]
async fn the_time_of_a_report_is_that_of_the_leaders_clock() {
    let hour = Duration::from_secs(3600);
    let clock = Arc::new(SetClock::default());
    clock.0.store(1 << 60, Ordering::Relaxed);
    let env = Env::new(Arc::clone(&clock) as _, Random::seeded(1));
    let (now, writer) = (env.now(), writer(&env).await);
    let (behind, ahead) = (Timestamp::from_nanos((1 << 60) - 3_600_000_000_000), now.plus(hour));
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    // The clock when the node connects, and when it reports: NTP may have set it right in between.
    let clocks = [(ahead, ahead), (behind, behind), (ahead, now), (behind, now)];
    for (id, (connected, reported)) in (1..).zip(clocks) {
        write(&writer, vec![Change::Create(task(id).into())]).await;
        let mut updates =
            dispatcher.session(NODE, Arrival { clock: connected, ..arrival(&env) }).await.unwrap();
        let session = updates.next().await.unwrap().session.id;
        let status = TaskStatus { state: TaskState::Running, at: reported, ..TaskStatus::default() };
        let reports = vec![TaskReport { task: TaskId::new(id), status }];
        dispatcher.report(NODE, session, 0, reports).await.unwrap();
        assert_eq!(writer.view().task(TaskId::new(id)).unwrap().status.at, now, "clocks {id}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_node_goes_down_and_comes_back() {
    let env = env();
    let writer = writer(&env).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let session = updates.next().await.unwrap().session.id;
    for _ in 0..10 {
        env.sleep(Duration::from_secs(2)).await;
        dispatcher.heartbeat(NODE, session, 0).unwrap();
    }
    let state = || writer.view().node(NODE).unwrap().status.state;
    assert_eq!(state(), NodeState::Ready);
    env.sleep(Duration::from_secs(8)).await;
    assert_eq!(state(), NodeState::Down);
    assert!(dispatcher.heartbeat(NODE, session, 0).is_err(), "its session is over");
    let _updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    assert_eq!(state(), NodeState::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_silent_node_that_comes_to_shut_down_hears_of_its_tasks() {
    let env = env();
    let writer = writer(&env).await;
    write(&writer, vec![Change::Create(task(1).into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let _silent = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    env.sleep(Duration::from_secs(20)).await;
    assert_eq!(writer.view().node(NODE).unwrap().status.state, NodeState::Down);
    let mut updates = dispatcher.session(NODE, Arrival { leaving: true, ..arrival(&env) }).await.unwrap();
    assert_eq!(updates.next().await.unwrap().assign.len(), 1);
}

/// A clock that can be set, as an operator or NTP would do.
#[derive(Debug, Default)]
struct SetClock(AtomicU64);

impl Clock for SetClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_nanos(self.0.load(Ordering::Relaxed))
    }
}

#[tokio::test(start_paused = true)]
async fn nobody_is_down_because_the_leader_was_held_up_or_its_clock_was_set() {
    let clock = Arc::new(SetClock::default());
    let env = Env::new(Arc::clone(&clock) as _, Random::seeded(1));
    let writer = writer(&env).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let session = updates.next().await.unwrap().session.id;
    let state = || writer.view().node(NODE).unwrap().status.state;

    clock.0.store(3_600_000_000_000, Ordering::Relaxed);
    env.sleep(Duration::from_secs(2)).await;
    dispatcher.heartbeat(NODE, session, 0).unwrap();
    assert_eq!(state(), NodeState::Ready);

    // As after SIGSTOP: time passes, but this process does not run.
    tokio::time::advance(Duration::from_secs(60)).await;
    env.sleep(Duration::from_millis(1)).await;
    assert_eq!(state(), NodeState::Ready);
    dispatcher.heartbeat(NODE, session, 0).unwrap();
    env.sleep(Duration::from_secs(14)).await;
    assert_eq!(state(), NodeState::Down, "from then on silence counts");
}

/// Delays writes while `held` is set, like a slow majority.
struct Slow {
    store: Arc<Store>,
    held: Latest<bool>,
}

#[skep_macros::boxed_async]
impl Proposer for Slow {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        self.held.wait_for(|held| !held).await;
        let index = self.store.view().version() + 1;
        self.store.apply(index, command.at, command.transaction)?;
        Ok(index)
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn an_agent_that_comes_while_its_node_is_marked_as_down_is_not_down_for_good() {
    let env = env();
    let (store, held) = (Arc::new(Store::default()), Latest::new(false));
    let slow = Slow { store: Arc::clone(&store), held: held.clone() };
    let writer = StoreWriter::new(store, Arc::new(slow), env.clone());
    let node = Node::clone(self::writer(&env).await.view().node(NODE).unwrap());
    write(&writer, vec![Change::Create(Node { meta: Meta::default(), ..node }.into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let open = async || {
        let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
        let session = updates.next().await.unwrap().session.id;
        (updates, session)
    };
    let _silent = open().await;
    let spec = Arc::new(ServiceSpec { name: "web".into(), ..ServiceSpec::default() });
    let release = ServiceRelease { service: ServiceId::new(1), spec_version: 1, meta: Meta::default(), spec };
    write(&writer, vec![Change::Create(release.into()), Change::Create(task(1).into())]).await;
    held.set(true);
    env.sleep(Duration::from_secs(8)).await;
    let (mut updates, session) = open().await;
    held.set(false);
    env.sleep(Duration::from_millis(100)).await;
    let state = || writer.view().node(NODE).unwrap().status.state;
    assert_eq!(state(), NodeState::Down, "it was decided before the agent came");
    let known = writer.view().task(TaskId::new(1)).unwrap().clone();
    let dismissed = Task { desired: TaskState::Shutdown, ..Task::clone(&known) };
    write(&writer, vec![Change::Update(dismissed.into())]).await;
    while let Some(update) = updates.next().await {
        assert_eq!(update.assign, [], "its next session may take the task back");
    }
    for _ in 0..4 {
        env.sleep(Duration::from_secs(1)).await;
        drop(dispatcher.heartbeat(NODE, session, 0));
    }
    assert!(dispatcher.heartbeat(NODE, session, 0).is_err(), "it is told to come again");
    let _again = open().await;
    assert_eq!(state(), NodeState::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_stop_waits_until_other_nodes_have_applied_the_table() {
    let env = env();
    let writer = writer(&env).await;
    let other = Node { id: NodeId::new(2), ..Node::clone(writer.view().node(NODE).unwrap()) };
    write(&writer, vec![Change::Create(other.into())]).await;
    let running = TaskStatus { state: TaskState::Running, ..TaskStatus::default() };
    write(&writer, vec![Change::Create(Task { status: running, ..task(1) }.into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    updates.next().await.unwrap();
    let mut elsewhere = dispatcher.session(NodeId::new(2), arrival(&env)).await.unwrap();
    let session = elsewhere.next().await.unwrap().session.id;

    let known = writer.view().task(TaskId::new(1)).unwrap().clone();
    let stop = Task { desired: TaskState::Shutdown, ..Task::clone(&known) };
    write(&writer, vec![Change::Update(Object::from(stop))]).await;
    let stopped = async {
        loop {
            if !updates.next().await.unwrap().assign.is_empty() {
                return env.now();
            }
        }
    };
    let asked = env.now();
    let acknowledge = async {
        env.sleep(Duration::from_millis(500)).await;
        dispatcher.heartbeat(NodeId::new(2), session, writer.view().version()).unwrap();
    };
    let (stopped, ()) = tokio::join!(stopped, acknowledge);
    let waited = stopped.since(asked);
    assert!(waited >= Duration::from_millis(500) && waited < Duration::from_secs(2), "{waited:?}");
}

/// A new leader whose store has a second node, and a running task that the leader before has stopped.
async fn after_a_change_of_leader(env: &Env) -> Dispatcher {
    let writer = writer(env).await;
    let other = Node { id: NodeId::new(2), ..Node::clone(writer.view().node(NODE).unwrap()) };
    let status = TaskStatus { state: TaskState::Running, ..TaskStatus::default() };
    let stopped = Task { status, desired: TaskState::Shutdown, ..task(1) };
    write(&writer, vec![Change::Create(other.into()), Change::Create(stopped.into())]).await;
    Dispatcher::new(env.clone(), writer, 0)
}

#[tokio::test(start_paused = true)]
async fn a_stop_waits_for_a_node_that_has_not_found_the_new_leader_yet() {
    let env = env();
    let dispatcher = after_a_change_of_leader(&env).await;
    let greeting = Arrival { running_tasks: vec![TaskId::new(1)], ..arrival(&env) };
    let mut updates = dispatcher.session(NODE, greeting).await.unwrap();
    assert_eq!(updates.next().await.unwrap().assign[0].desired, TaskState::Running);
    let asked = env.now();
    let stopped = async {
        while updates.next().await.unwrap().assign.is_empty() {}
        env.now()
    };
    let connect = async {
        env.sleep(Duration::from_millis(500)).await;
        let mut elsewhere = dispatcher.session(NodeId::new(2), arrival(&env)).await.unwrap();
        let session = elsewhere.next().await.unwrap().session.id;
        dispatcher.heartbeat(NodeId::new(2), session, dispatcher.writer.view().version()).unwrap();
        elsewhere
    };
    let (stopped, _elsewhere) = tokio::join!(stopped, connect);
    let waited = stopped.since(asked);
    assert!(waited >= Duration::from_millis(500) && waited < Duration::from_secs(2), "{waited:?}");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_may_have_rebooted_is_not_told_to_run_a_stopped_task() {
    let env = env();
    let dispatcher = after_a_change_of_leader(&env).await;
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    assert_eq!(updates.next().await.unwrap().assign[0].desired, TaskState::Shutdown);
}

#[tokio::test(start_paused = true)]
async fn a_stop_waits_in_the_first_update_of_a_node_that_leaves() {
    let env = env();
    let writer = writer(&env).await;
    let other = Node { id: NodeId::new(2), ..Node::clone(writer.view().node(NODE).unwrap()) };
    write(&writer, vec![Change::Create(other.into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let mut elsewhere = dispatcher.session(NodeId::new(2), arrival(&env)).await.unwrap();
    elsewhere.next().await.unwrap();
    let status = TaskStatus { state: TaskState::Running, ..TaskStatus::default() };
    write(&writer, vec![Change::Create(Task { status, desired: TaskState::Shutdown, ..task(1) }.into())])
        .await;
    let mut updates = dispatcher.session(NODE, Arrival { leaving: true, ..arrival(&env) }).await.unwrap();
    let mut delivered = Vec::new();
    while delivered.last() != Some(&TaskState::Shutdown) {
        delivered.extend(updates.next().await.unwrap().assign.iter().map(|task| task.desired));
    }
    assert_eq!(delivered, [TaskState::Running, TaskState::Shutdown]);
}

#[tokio::test(start_paused = true)]
async fn nodes_are_asked_how_they_are_and_the_silent_ones_are_named() {
    let env = env();
    let writer = writer(&env).await;
    let dispatcher = Arc::new(Dispatcher::new(env.clone(), writer.clone(), 0));
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let first = updates.next().await.unwrap();
    assert_eq!(first.checkup, None);
    let asking = Arc::clone(&dispatcher);
    let asked = env.spawn("asking", async move { asking.doctor(false).await });
    let checkup = updates.next().await.unwrap().checkup.expect("it is asked");
    let mut updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    let first = updates.next().await.unwrap();
    assert_eq!(first.checkup.as_ref(), Some(&checkup), "a new session is asked again");
    let report = NodeReport { clock: env.now(), ..NodeReport::default() };
    let ends = Timestamp::from_nanos(u64::MAX);
    let session = first.session.id;
    let other = dispatcher.diagnosed(NODE, session, (checkup.id + 1, report.clone()), ends);
    assert!(other.is_ok(), "an answer that nobody waits for any more is no fault");
    let stranger = dispatcher.diagnosed(NODE, SessionId::new(99), (checkup.id, report.clone()), ends);
    assert!(matches!(stranger, Err(DispatchError::NoSession(_))));
    dispatcher.diagnosed(NODE, session, (checkup.id, report), ends).unwrap();
    let diagnosis = asked.join().await.unwrap();
    assert_eq!((diagnosis.nodes, diagnosis.findings), (1, Vec::new()));
    // This time the node does not answer.
    let diagnosis = dispatcher.doctor(false).await;
    assert_eq!(diagnosis.nodes, 0);
    assert!(diagnosis.took >= limits::DOCTOR_DEADLINE, "{:?}", diagnosis.took);
    let text = diagnosis.findings[0].to_string();
    assert!(text.contains("host1: it did not answer within 8 s"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn what_nobody_has_heard_of_is_not_ready() {
    let env = env();
    let writer = writer(&env).await;
    let ready = || async {
        let mut node = Node::clone(writer.view().node(NODE).unwrap());
        node.status.state = NodeState::Ready;
        write(&writer, vec![Change::Update(node.into())]).await;
    };
    let state = || writer.view().node(NODE).unwrap().status.state;
    // As after a power failure: the stored state is from before.
    ready().await;
    let first = Dispatcher::new(env.clone(), writer.clone(), 0);
    env.sleep(Duration::from_millis(10)).await;
    assert_eq!(state(), NodeState::Unknown);
    let _updates = first.session(NODE, arrival(&env)).await.unwrap();
    assert_eq!(state(), NodeState::Ready);
    drop(first);
    // Another manager takes over and agents connect to it. Nothing is written until one of them takes too
    // long.
    env.sleep(Duration::from_secs(60)).await;
    let _second = Dispatcher::new(env.clone(), writer.clone(), 0);
    env.sleep(Duration::from_secs(2)).await;
    assert_eq!(state(), NodeState::Ready);
    env.sleep(Duration::from_secs(3)).await;
    assert_eq!(state(), NodeState::Unknown);
    env.sleep(Duration::from_secs(20)).await;
    assert_eq!(state(), NodeState::Down);
}

#[tokio::test(start_paused = true)]
async fn an_agent_that_is_faster_than_its_new_leader_is_ready_at_once() {
    let env = env();
    let writer = writer(&env).await;
    let mut node = Node::clone(writer.view().node(NODE).unwrap());
    node.status.state = NodeState::Ready;
    write(&writer, vec![Change::Update(node.into())]).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let _updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    env.sleep(Duration::from_millis(10)).await;
    assert_eq!(writer.view().node(NODE).unwrap().status.state, NodeState::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_silent_node_that_is_about_to_stop_counts_as_down_until_it_returns() {
    let env = env();
    let writer = writer(&env).await;
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let state = || writer.view().node(NODE).unwrap().status.state;
    let _silent = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    env.sleep(Duration::from_secs(20)).await;
    let leaving = Arrival { leaving: true, ..arrival(&env) };
    let mut updates = dispatcher.session(NODE, leaving).await.unwrap();
    let session = updates.next().await.unwrap().session.id;
    for _ in 0..20 {
        env.sleep(Duration::from_secs(1)).await;
        dispatcher.heartbeat(NODE, session, 0).unwrap();
        assert_eq!(state(), NodeState::Down, "it still has a session, to hear which tasks end");
    }
    env.sleep(Duration::from_secs(20)).await;
    assert!(dispatcher.heartbeat(NODE, session, 0).is_err(), "nobody waits for it any more");
    let _updates = dispatcher.session(NODE, arrival(&env)).await.unwrap();
    assert_eq!(state(), NodeState::Ready);
}
