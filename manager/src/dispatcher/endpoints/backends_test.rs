//! What one changed task of a large service costs, and who hears of it when.

use skep_model::{Change, NodeId, NodeState, ObjectKey, TaskId};
use skep_store::Store;
use skep_store::testing::visits;

use super::{EndpointIndex, SentEndpoints};
use crate::objects_test::{node, service, task, write};

const NODE: NodeId = NodeId::new(1);

/// A published service with this many tasks, of which the node was told.
fn knowing(tasks: u128) -> (Store, EndpointIndex, SentEndpoints) {
    let (store, index, mut delivered) =
        (Store::default(), EndpointIndex::default(), SentEndpoints::default());
    let first = [node(1, 1, "192.0.2.1", NodeState::Ready).into(), service(1, &[], 80).into()];
    write(
        &store,
        (1..=tasks).map(|id| task(id, 1, 1, &[]).into()).chain(first).map(Change::Create).collect(),
    );
    index.concerned(&store);
    index.delta(&store, NODE, &mut delivered);
    (store, index, delivered)
}

fn add_one(store: &Store) {
    write(store, vec![Change::Create(task(9_000, 1, 1, &[]).into())]);
}

fn remove(store: &Store, tasks: u128) {
    write(
        store,
        (1..=tasks).map(|id| Change::Remove { key: ObjectKey::Task(TaskId::new(id)), version: 1 }).collect(),
    );
}

#[test]
fn one_more_task_costs_the_same_in_a_service_of_any_size() {
    let [small, large] = [3, 900].map(|tasks| {
        let (store, index, mut delivered) = knowing(tasks);
        let before = visits();
        add_one(&store);
        let delta = index.delta(&store, NODE, &mut delivered).0.unwrap();
        assert_eq!((delta.table.services.len(), delta.backends[0].changed.len()), (0, 1));
        assert_eq!(delivered.sent(), Some(2), "the node has to confirm it");
        visits() - before
    });
    assert_eq!(small, large);
}

#[test]
fn a_node_that_is_far_behind_gets_the_whole_service() {
    let (store, index, mut delivered) = knowing(900);
    remove(&store, 890);
    let delta = index.delta(&store, NODE, &mut delivered).0.unwrap();
    assert_eq!((delta.table.services[0].backends.len(), delta.backends.len()), (10, 0));
}

#[test]
fn only_further_backends_can_wait() {
    for (tasks, urgent) in [(0, true), (1, false)] {
        let (store, index, _) = knowing(tasks);
        add_one(&store);
        let delta = index.concerned(&store).0.everybody;
        assert_eq!((delta.is_empty(), delta.urgent), (false, urgent));
        write(&store, vec![Change::Remove { key: ObjectKey::Task(TaskId::new(9_000)), version: 2 }]);
        assert!(index.concerned(&store).0.everybody.urgent);
    }
}
