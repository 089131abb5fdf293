//! Tests when nodes count as down, second by second.

use std::time::Duration;

use skep_model::{Change, Meta, Node, NodeId, NodeRole, NodeState, NodeStatus, Timestamp, Transaction};
use skep_store::{Store, View};

use super::judge::{Evidence, LivenessState, SessionActivity, Verdict, judge};

const DOWN: Verdict = Verdict::Is(NodeState::Down);

/// Five nodes in this state. The first is the leader's.
pub(super) fn swarm(state: NodeState) -> View {
    let node = |id| Node {
        id: NodeId::new(id),
        meta: Meta::default(),
        spec: Default::default(),
        role: NodeRole::Worker,
        description: Default::default(),
        status: NodeStatus { state, ..NodeStatus::default() },
        manager: None,
        key_digest: id.to_string(),
        certificate: None,
        number: 0,
    };
    let store = Store::default();
    let changes = (1..=5).map(|id| Change::Create(node(id).into())).collect();
    store.apply(1, Timestamp::NEVER, Transaction { changes }).unwrap();
    store.view()
}

/// The first second in which a node is judged down, with that node. `seen` says when a node was last heard at a second.
fn first_down(seen: impl Fn(u128, u64) -> u64, change: impl Fn(u64, &mut Evidence)) -> Option<(u64, u128)> {
    let (view, mut memory) = (swarm(NodeState::Ready), LivenessState::default());
    (0..200).find_map(|second| {
        let heard = |id| {
            (
                NodeId::new(id),
                SessionActivity { at: Duration::from_secs(seen(id, second)), ..SessionActivity::default() },
            )
        };
        let (now, sessions) = (Duration::from_secs(second), (1..=5).map(heard).collect());
        let mut evidence = Evidence { now, sessions, own: Some(NodeId::new(1)), ..Evidence::default() };
        change(second, &mut evidence);
        let verdicts;
        (memory, verdicts) = judge(&view, &evidence, &memory);
        verdicts.iter().find(|it| it.1 == DOWN).map(|it| (second, it.0.value()))
    })
}

fn silent(nodes: &[u128]) -> impl Fn(u128, u64) -> u64 {
    move |id, second| if nodes.contains(&id) { 0 } else { second }
}

#[test]
fn a_few_nodes_are_down_after_three_heartbeats() {
    assert_eq!(first_down(silent(&[3]), |_, _| {}), Some((7, 3)));
    assert_eq!(first_down(silent(&[3, 4]), |_, _| {}), Some((7, 3)));
    assert_eq!(first_down(silent(&[1]), |_, _| {}), Some((61, 1)), "the leader's own host is running");
}

#[test]
fn a_leader_that_misses_most_nodes_suspects_itself_for_a_minute() {
    assert_eq!(first_down(silent(&[2, 3, 4, 5]), |_, _| {}), Some((72, 2)));
    let returning = |id: u128, second| if id == 1 || u128::from(second) >= 25 + 2 * id { second } else { 0 };
    assert_eq!(first_down(returning, |_, _| {}), None, "they come back one by one");
}

#[test]
fn time_in_which_the_leader_could_not_hear_counts_against_nobody() {
    let frozen = |second, evidence: &mut Evidence| {
        evidence.slept = Duration::from_secs(if second == 5 { 4 } else { 1 })
    };
    assert_eq!(first_down(silent(&[3]), frozen), Some((18, 3)));
    assert_eq!(
        first_down(silent(&[3]), |second, evidence| evidence.queue_is_full = second <= 30),
        Some((43, 3))
    );
}

#[test]
fn a_mark_that_a_session_contradicts_is_undone_once_the_session_is_open() {
    let verdicts = |state, heard| {
        let (clock, sessions) = (Timestamp::from_nanos(60_000_000_000), [(NodeId::new(2), heard)].into());
        judge(&swarm(state), &Evidence { clock, sessions, ..Evidence::default() }, &LivenessState::default())
            .1
    };
    assert_eq!(verdicts(NodeState::Down, SessionActivity::default()), [(NodeId::new(2), Verdict::Reconnect)]);
    assert_eq!(
        verdicts(NodeState::Unknown, SessionActivity::default()),
        [(NodeId::new(2), Verdict::Is(NodeState::Ready))]
    );
    assert_eq!(
        verdicts(NodeState::Down, SessionActivity { opening: true, ..SessionActivity::default() }),
        []
    );
    assert_eq!(
        verdicts(NodeState::Down, SessionActivity { leaving: true, ..SessionActivity::default() }),
        []
    );
}
