//! Tests what proxies are told, and when the leader takes their word.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use skep_model::{
    Change, Node, NodeId, NodeState, ObjectKey, ProxyReport, Route, Service, ServiceId, Task, TaskId,
    TaskState, Transaction,
};
use skep_runtime::{Env, Random};
use skep_store::Store;
use skep_store::testing::DirectProposer;

use super::table::Table;
use super::{Proxies, Recipient, feed};
use crate::objects_test::{cluster, network, node, service, task, write};

/// A swarm with an ingress network and two nodes.
fn swarm() -> Store {
    let store = Store::default();
    let nodes = [1, 2].map(|id| node(id, id, "192.0.2.1", NodeState::Ready).into());
    write(
        &store,
        [cluster().into(), network(1).into()].into_iter().chain(nodes).map(Change::Create).collect(),
    );
    store
}

fn routed(id: u128, hosts: &[u128]) -> Service {
    let mut service = service(id, &[], 0);
    let route = |host| Route { host: format!("h{host}.example.com"), ..Route::default() };
    Arc::make_mut(&mut service.spec).routes = hosts.iter().map(route).collect();
    service
}

fn set_routes(store: &Store, id: u128, hosts: &[u128]) -> Change {
    let next = routed(id, hosts);
    match store.view().service(next.id) {
        Some(old) => {
            Change::Update(Service { meta: old.meta, spec_version: old.spec_version + 1, ..next }.into())
        }
        None => Change::Create(next.into()),
    }
}

fn set_state(store: &Store, id: u128, state: NodeState) {
    let mut node = Node::clone(store.view().node(NodeId::new(id)).unwrap());
    node.status.state = state;
    write(store, vec![Change::Update(node.into())]);
}

fn told_to_stop(task: &Task) -> Change {
    Change::Update(Task { desired: TaskState::Shutdown, ..task.clone() }.into())
}

/// Starts, stops or deletes a task, moves routes between services, or changes the state of a node.
fn change_something(store: &Store, random: &Random) {
    let (view, below) = (store.view(), |limit: u128| random.id() % limit);
    let id = 1 + below(12);
    let changes = match (below(5), view.task(TaskId::new(id))) {
        (0, _) => {
            return set_state(store, 1 + below(2), [NodeState::Ready, NodeState::Down][below(2) as usize]);
        }
        (1, _) => {
            let owners = [0; 3].map(|_| below(4));
            let hosts = |id| (0..3).filter(|host| owners[*host as usize] == id).collect::<Vec<u128>>();
            (1..=3).map(|id| set_routes(store, id, &hosts(id))).collect()
        }
        (_, None) if view.service(ServiceId::new(1)).is_none() => return,
        (_, None) => vec![Change::Create(task(id, 1 + below(3), 1 + below(2), &[1]).into())],
        (_, Some(old)) if old.is_wanted() => vec![told_to_stop(old)],
        (_, Some(old)) => vec![Change::Remove { key: ObjectKey::Task(old.id), version: old.meta.version }],
    };
    write(store, changes);
}

#[test]
fn the_updates_of_a_proxy_add_up_to_the_table_of_a_new_leader() {
    let (store, proxies, random) = (swarm(), Proxies::default(), Random::seeded(35));
    let (mut sent, mut served, mut backends) = (Table::default(), BTreeMap::new(), 0);
    for step in 0..600 {
        (0..=random.id() % 3).for_each(|_| change_something(&store, &random));
        proxies.refresh(&store.view());
        let update = proxies.table.get().update_of(NodeId::new(1), &sent);
        sent = proxies.table.get();
        update.routes_gone.iter().for_each(|name| drop(served.remove(name)));
        served.extend(update.routes.into_iter().map(|served| (served.route.name(), served)));

        let fresh = Table::default().after(&store.view(), 0).unwrap_or_default();
        assert_eq!(served, fresh.routes.clone().into_iter().collect(), "step {step}");
        assert_eq!(update.leaving, fresh.update_of(NodeId::new(1), &Table::default()).leaving, "step {step}");
        backends += served.values().map(|route| route.backends.len()).sum::<usize>();
    }
    assert!(backends > 600, "{backends}");
}

#[test]
fn a_task_stops_when_every_proxy_that_may_reach_it_has_drained_it() {
    let (store, proxies) = (swarm(), Proxies::default());
    let (id, [own, other]) = (TaskId::new(1), [1, 2].map(NodeId::new));
    write(&store, vec![set_routes(&store, 1, &[0]), Change::Create(task(1, 1, 1, &[1]).into())]);
    write(&store, vec![told_to_stop(store.view().task(id).unwrap())]);
    let is_used = || proxies.still_use(&store.view(), store.view().task(id).unwrap());
    let drained = |stream| {
        proxies.reported(stream, ProxyReport { drained: vec![id], ..ProxyReport::default() }, Duration::ZERO);
    };
    [own, other].into_iter().for_each(|node| proxies.opened(node, 1));
    drained((own, 1));
    assert!(is_used());
    proxies.opened(other, 2);
    drained((other, 1));
    proxies.closed(other, 1);
    assert!(is_used(), "a stream that was replaced has no say");
    set_state(&store, 2, NodeState::Down);
    assert!(!is_used(), "nobody waits for a node that is down");
    set_state(&store, 2, NodeState::Ready);
    drained((other, 2));
    assert!(!is_used());
    proxies.closed(other, 2);
    assert!(is_used(), "its proxy serves on");
    proxies.opened(other, 3);
    drained((other, 3));
    assert!(!is_used());
}

#[test]
fn requests_wait_between_a_crash_and_the_write_that_replaces_the_task() {
    let (store, proxies) = (swarm(), Proxies::default());
    let mut crashed = task(1, 1, 1, &[1]);
    crashed.status.state = TaskState::Failed;
    write(&store, vec![set_routes(&store, 1, &[0]), Change::Create(crashed.clone().into())]);
    proxies.refresh(&store.view());
    assert!(proxies.table.get().awaits_task(crashed.service));
}

#[test]
fn requests_wait_and_the_drain_is_brief_only_while_a_successor_is_all_there_is() {
    let (store, proxies) = (swarm(), Proxies::default());
    let old = Task { desired: TaskState::Shutdown, ..task(1, 1, 1, &[1]) };
    let after = |changes| {
        write(&store, changes);
        let view = store.view();
        proxies.refresh(&view);
        let drain = proxies.drain_time(&view, view.task(old.id).unwrap());
        (proxies.table.get().awaits_task(old.service), drain.as_secs())
    };
    assert_eq!(after(vec![set_routes(&store, 1, &[0]), Change::Create(old.clone().into())]), (false, 30));
    let unplaced = Task::new(TaskId::new(2), old.service, 1, 1);
    assert_eq!(after(vec![Change::Create(unplaced.into())]), (true, 2));
    for node in [1, 2].map(NodeId::new) {
        proxies.opened(node, 1);
        let report = ProxyReport { applied: store.view().version(), ..ProxyReport::default() };
        proxies.reported((node, 1), report, Duration::ZERO);
    }
    assert_eq!(after(Vec::new()), (true, 1));
    assert_eq!(after(vec![Change::Create(task(3, 1, 2, &[1]).into())]), (false, 30));
}

#[tokio::test(start_paused = true)]
async fn a_proxy_gets_a_task_when_its_node_can_reach_it_or_has_had_its_time() {
    let (env, proxies, applied) = (Env::real(), Arc::new(Proxies::default()), Arc::new(AtomicU64::new(0)));
    let writer = DirectProposer::writer(env.clone());
    let create = async |objects: Vec<skep_model::Object>| {
        writer
            .write(Transaction { changes: objects.into_iter().map(Change::Create).collect() })
            .await
            .unwrap();
        proxies.refresh(&writer.view());
    };
    let own = node(1, 1, "192.0.2.1", NodeState::Ready);
    create(vec![cluster().into(), network(1).into(), own.into(), routed(1, &[0]).into()]).await;
    let ((sender, mut updates), known) = (tokio::sync::mpsc::channel(1), Arc::clone(&applied));
    let to = Recipient {
        node: NodeId::new(1),
        reaches: Box::new(move |version| known.load(Ordering::Relaxed) >= version),
    };
    let reports = futures::stream::pending();
    let _feed =
        env.spawn("proxy", feed(env.clone(), writer.clone(), Arc::clone(&proxies), to, reports, sender));
    let mut backends_within = async |millis| {
        let update = tokio::time::timeout(Duration::from_millis(millis), updates.recv()).await.ok()?;
        Some(update.unwrap().routes[0].backends.len())
    };
    assert_eq!(backends_within(100).await, Some(0));
    create(vec![task(1, 1, 1, &[1]).into()]).await;
    assert_eq!(backends_within(500).await, None);
    applied.store(writer.view().version(), Ordering::Relaxed);
    assert_eq!(backends_within(100).await, Some(1));
    create(vec![task(2, 1, 1, &[1]).into()]).await;
    assert_eq!(backends_within(1_500).await, Some(2));
}
