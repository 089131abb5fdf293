//! Tests what waits when the leader or a node cannot keep up.

use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt, StreamExt};
use skep_model::{
    Change, Node, NodeCall, NodeId, NodeState, SessionId, TaskId, TaskReport, TaskState, TaskStatus,
    Transaction, limits,
};
use skep_plan::{Allocator, Driver};
use skep_runtime::Latest;
use skep_store::{Command, ProposeError, Proposer, StoreWriter};

use super::affected::{AffectedNodes, Pending};
use super::dispatcher_test::{arrival, env, node, task, writer};
use super::liveness::heartbeat_period;
use super::session::Sessions;
use super::{Arrival, DispatchError, Dispatcher};

const NODE: NodeId = NodeId::new(1);
/// With so many more nodes, so many sessions are opened at once.
const CROWD: usize = 1499;
const AT_ONCE: usize = 666;

/// The real writer, whether it is strained, and whether it refuses the next write.
struct Strained(StoreWriter, Latest<bool>, Latest<bool>);

#[skep_macros::boxed_async]
impl Proposer for Strained {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        if self.2.get() {
            self.2.set(false);
            return Err(ProposeError::NotLeader { leader: None });
        }
        Ok(self.0.write(command.transaction).await.unwrap())
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        Ok(())
    }

    fn is_strained(&self) -> bool {
        self.1.get()
    }
}

#[tokio::test(start_paused = true)]
async fn a_strained_leader_lets_plans_and_reports_wait_but_not_forever() {
    for (lasts, wait_ms) in [(false, 100), (true, 700)] {
        let (env, strained, refuses) = (env(), Latest::new(false), Latest::new(false));
        let direct = writer(&env).await;
        let proposer = Arc::new(Strained(direct.clone(), strained.clone(), refuses.clone()));
        let writer = StoreWriter::new(Arc::clone(direct.store()), proposer, env.clone());
        writer.write(Transaction { changes: vec![Change::Create(task(1).into())] }).await.unwrap();
        let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
        let session = dispatcher.session(NODE, arrival(&env)).await.unwrap().next().await.unwrap().session.id;
        let before = writer.view().version();

        strained.set(true);
        let _planners =
            env.spawn("planners", Driver::new(writer.clone(), env.clone(), vec![Box::new(Allocator)]).run());
        let status = TaskStatus { state: TaskState::Running, ..TaskStatus::default() };
        let report = dispatcher.report(NODE, session, 0, vec![TaskReport { task: TaskId::new(1), status }]);
        assert!(env.timeout(Duration::from_millis(500), report).await.is_err());
        assert_eq!(writer.view().version(), before);
        dispatcher.heartbeat(NODE, session, 0).unwrap();

        strained.set(lasts);
        env.sleep(Duration::from_millis(wait_ms)).await;
        assert_eq!(writer.view().version(), before + 2, "the node's number and the task's state");

        refuses.set(true);
        let status = TaskStatus { state: TaskState::Complete, ..TaskStatus::default() };
        let report = dispatcher.report(NODE, session, 0, vec![TaskReport { task: TaskId::new(1), status }]);
        assert!(report.await.is_ok() && !refuses.get(), "a lease that runs out for a moment ends no session");
    }
}

#[tokio::test(start_paused = true)]
async fn no_node_is_down_while_a_crowd_is_still_coming_in() {
    let env = env();
    let writer = writer(&env).await;
    let mut model = Node::clone(writer.view().node(NODE).unwrap());
    model.status.state = NodeState::Ready;
    let crowd = || (100..500).map(NodeId::new);
    let changes = crowd().map(|id| Change::Create(Node { id, ..model.clone() }.into())).collect();
    writer.write(Transaction { changes }).await.unwrap();
    let dispatcher = Dispatcher::new(env.clone(), writer.clone(), 0);
    let down =
        || crowd().filter(|id| writer.view().node(*id).unwrap().status.state == NodeState::Down).count();
    let mut sessions = Vec::new();
    for node in crowd().skip(1) {
        sessions.push(dispatcher.session(node, arrival(&env)).await.unwrap());
        env.sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(down(), 0);
    env.sleep(silence_of_most(&dispatcher)).await;
    assert_eq!(down(), 400, "afterwards silence counts again");
}

/// The time after which nodes are down if most fall silent together, with one more heartbeat for the leader to look.
fn silence_of_most(dispatcher: &Dispatcher) -> Duration {
    heartbeat_period(&dispatcher.writer.view()) * (limits::HEARTBEATS_MISSED_BY_MOST_MAX + 1)
}

/// A dispatcher and the ids of so many nodes, none of which has a session.
async fn crowded(count: usize) -> (Dispatcher, Vec<NodeId>) {
    let env = env();
    let writer = writer(&env).await;
    let crowd: Vec<_> = (100..).map(NodeId::new).take(count).collect();
    let changes = crowd.iter().map(|id| Change::Create(node(*id).into())).collect();
    writer.write(Transaction { changes }).await.unwrap();
    (Dispatcher::new(env, writer, 0), crowd)
}

#[tokio::test(start_paused = true)]
async fn the_next_agent_gets_its_turn_when_one_has_answered() {
    let (dispatcher, crowd) = crowded(CROWD).await;
    let env = &dispatcher.env;
    let mut opening = Vec::new();
    for node in &crowd[..AT_ONCE] {
        opening.push(dispatcher.session(*node, arrival(env)).await.unwrap());
    }
    let gets_in = async |arrival| {
        env.timeout(Duration::from_millis(100), dispatcher.session(NODE, arrival))
            .await
            .is_ok_and(|opened| opened.is_ok())
    };
    assert!(!gets_in(arrival(env)).await);
    assert!(gets_in(Arrival { leaving: true, ..arrival(env) }).await, "a node that stops cannot wait");
    dispatcher.heartbeat(crowd[0], opening[0].next().await.unwrap().session.id, 0).unwrap();
    assert!(gets_in(arrival(env)).await);
}

#[tokio::test(start_paused = true)]
async fn silent_agents_lose_their_turn_and_the_last_are_told_to_ask_again() {
    let (dispatcher, crowd) = crowded(CROWD).await;
    let open = |node| dispatcher.session(node, arrival(&dispatcher.env));
    let opened = futures::future::join_all(crowd.into_iter().map(open)).await;
    assert_eq!(opened.iter().filter(|one| one.is_ok()).count(), 2 * AT_ONCE);
    assert_eq!(
        opened.iter().filter(|one| matches!(one, Err(DispatchError::Busy))).count(),
        CROWD - 2 * AT_ONCE
    );
}

#[tokio::test(start_paused = true)]
async fn a_call_ends_the_pause_of_its_own_session_only() {
    let (dispatcher, crowd) = crowded(100).await;
    let (env, mut all) = (&dispatcher.env, Vec::new());
    env.sleep(Duration::from_millis(1)).await;
    for node in &crowd {
        let mut updates = dispatcher.session(*node, arrival(env)).await.unwrap();
        updates.next().await.unwrap();
        all.push(updates);
    }
    let waiting = skep_model::Task { node: Some(crowd[1]), ..task(1) };
    dispatcher.writer.write(Transaction { changes: vec![Change::Create(waiting.into())] }).await.unwrap();
    let _line = dispatcher.call(crowd[0], NodeCall::Report("/".into()));
    let soon = Duration::from_millis(10);
    assert_eq!(env.timeout(soon, all[0].next()).await.unwrap().unwrap().calls.len(), 1);
    assert!(env.timeout(soon, all[1].next()).await.is_err());
    assert_eq!(all[1].next().await.unwrap().assign.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn no_node_is_down_while_agents_wait_for_their_turn() {
    let (dispatcher, crowd) = crowded(CROWD).await;
    let env = &dispatcher.env;
    let state = || dispatcher.writer.view().node(NODE).unwrap().status.state;
    let _silent = dispatcher.session(NODE, arrival(env)).await.unwrap();
    let again_and_again = async |node| {
        for _ in 0..10 {
            drop(dispatcher.session(node, arrival(env)).await);
            env.sleep(Duration::from_millis(2100)).await;
        }
    };
    let crowd = futures::future::join_all(crowd.into_iter().map(again_and_again));
    assert!(env.timeout(Duration::from_secs(20), crowd).await.is_err());
    assert_eq!(state(), NodeState::Ready);
    env.sleep(silence_of_most(&dispatcher)).await;
    assert_eq!(state(), NodeState::Down);
}

#[tokio::test(start_paused = true)]
async fn heartbeats_get_rarer_beyond_a_thousand_nodes() {
    for (others, seconds) in [(999, 2), (1999, 4)] {
        let (dispatcher, _) = crowded(others).await;
        let (env, period) = (&dispatcher.env, Duration::from_secs(seconds));
        let state = || dispatcher.writer.view().node(NODE).unwrap().status.state;
        let mut updates = dispatcher.session(NODE, arrival(env)).await.unwrap();
        assert_eq!(updates.next().await.unwrap().session.heartbeat_period, period);
        env.sleep(3 * period).await;
        assert_eq!(state(), NodeState::Ready);
        env.sleep(period).await;
        assert_eq!(state(), NodeState::Down);
    }
}

#[tokio::test(start_paused = true)]
async fn plans_wait_until_most_nodes_are_back_but_not_forever() {
    let (dispatcher, crowd) = crowded(150).await;
    let (env, writer) = (&dispatcher.env, &dispatcher.writer);
    for node in &crowd {
        drop(dispatcher.session(*node, arrival(env)).await.unwrap());
    }
    let next = Dispatcher::new(env.clone(), writer.clone(), 0);
    let ends_in = async |ms| env.timeout(Duration::from_millis(ms), next.until_most_are_back()).await.is_ok();
    assert!(!ends_in(400).await && ends_in(600).await);
    for node in &crowd[..60] {
        next.session(*node, arrival(env)).await.unwrap().next().await.unwrap();
    }
    assert!(next.until_most_are_back().now_or_never().is_some());
}

#[tokio::test(start_paused = true)]
async fn no_node_is_down_while_a_crowd_still_answers_its_first_updates() {
    let (dispatcher, crowd) = crowded(300).await;
    let (env, mut sessions) = (&dispatcher.env, Vec::new());
    for node in crowd {
        let mut updates = dispatcher.session(node, arrival(env)).await.unwrap();
        sessions.push((node, updates.next().await.unwrap().session.id));
    }
    for (node, session) in sessions {
        env.sleep(Duration::from_millis(50)).await;
        assert!(dispatcher.heartbeat(node, session, 0).is_ok(), "{node}");
    }
}

#[test]
fn further_backends_wait_for_a_slow_node_but_tasks_and_removals_do_not() {
    let id = SessionId::new(1);
    let tell = |sessions: &Sessions, everybody| {
        sessions.announce(&AffectedNodes { everybody, ..AffectedNodes::default() }, 6)
    };
    let ends: [&dyn Fn(&Sessions); 3] = [
        &|sessions| assert!(sessions.touch(NODE, id, Duration::ZERO, 5)),
        &|sessions| tell(sessions, Pending { tasks: [TaskId::new(1)].into(), ..Pending::default() }),
        &|sessions| tell(sessions, Pending { urgent: true, ..Pending::default() }),
    ];
    for end in ends {
        let sessions = Sessions::default();
        let wake = sessions.open(NODE, id, Duration::ZERO, false);
        sessions.take_pending(NODE, id);
        sessions.table_sent(NODE, 5, 5);
        tell(&sessions, Pending { backends: true, ..Pending::default() });
        assert!(wake.notified().now_or_never().is_some());
        assert_eq!(sessions.pause(NODE, id), Duration::from_secs(5));
        end(&sessions);
        assert!(wake.notified().now_or_never().is_some());
        assert!(sessions.pause(NODE, id) <= Duration::from_millis(1));
    }
}
