//! Tests of large services: how much work they cause, and that other services do not have to wait.

use skep_model::{
    Change, Network, NetworkId, ObjectKey, Placement, PortConfig, PortMode, Protocol, Service, ServiceId,
    ServiceSpec, TaskState,
};

use std::sync::Arc;

use super::fixture::{World, spec};
use crate::planners;
use crate::rounds::reconciler::ROUND_OBJECTS_MAX;
use crate::rounds::round::Round;

/// A service for which no node is suitable.
fn nowhere(replicas: u64) -> ServiceSpec {
    let mut spec = spec(replicas);
    spec.task.networks.clear();
    let constraints = vec!["node.labels.missing == yes".to_owned()];
    spec.task.placement = Placement { constraints, ..Placement::default() };
    spec
}

impl World {
    /// Creates a service without running the planners.
    fn ask(&mut self, id: u128, spec: ServiceSpec) {
        let (service, revision) = Service::new(ServiceId::new(id), Arc::new(spec), self.now);
        self.write(vec![Change::Create(service.into()), Change::Create(revision.into())]);
    }

    /// Runs one round. Returns the number of planned changes and of written objects.
    fn round(&mut self) -> (usize, usize) {
        let (view, mut planned) = (self.view(), 0);
        for planner in planners(skep_model::Timestamp::NEVER) {
            planned += planner.plan(&view, self.now).groups.len();
        }
        let round =
            Round::plan(&planners(skep_model::Timestamp::NEVER), &view, self.now, ROUND_OBJECTS_MAX, &[]);
        let transaction = round.scratch.into_transaction();
        let written = transaction.changes.len();
        if written > 0 {
            self.write(transaction.changes);
        }
        (planned, written)
    }

    /// Runs rounds until nothing is left to do. Returns the number of rounds and of all planned changes.
    fn rounds(&mut self) -> (usize, usize) {
        let (mut count, mut all) = (0, 0);
        loop {
            let (planned, written) = self.round();
            if written == 0 {
                return (count, all);
            }
            (count, all) = (count + 1, all + planned);
        }
    }
}

#[test]
fn the_work_on_a_service_grows_no_faster_than_the_service() {
    let work = |replicas: u64| {
        let mut world = World::new(3);
        world.ask(1, nowhere(replicas));
        let made = world.rounds();
        assert_eq!(world.view().tasks().count() as u64, replicas);
        let version = world.view().service(ServiceId::new(1)).unwrap().meta.version;
        world.write(vec![Change::Remove { key: ObjectKey::Service(ServiceId::new(1)), version }]);
        let removed = world.rounds();
        assert_eq!(world.view().tasks().count(), 0);
        (made, removed)
    };
    let (small, large) = (work(2_000), work(12_000));
    for (small, large) in [(small.0, large.0), (small.1, large.1)] {
        assert!(large.0 <= 6 * small.0 + 1, "rounds: {small:?}, {large:?}");
        assert!(large.1 <= 7 * small.1, "changes planned: {small:?}, {large:?}");
    }
}

#[test]
fn a_small_service_has_its_turn_in_the_next_round() {
    let mut world = World::new(3);
    let small = |name: &str| ServiceSpec { name: name.into(), ..spec(3) };
    let placed = |world: &World, id: u128| {
        let view = world.view();
        view.service_tasks(ServiceId::new(id)).filter(|task| task.status.state == TaskState::Assigned).count()
    };
    world.ask(1, nowhere(20_000));
    for _ in 0..3 {
        world.round();
    }
    world.ask(2, small("small"));
    world.round();
    assert_eq!(placed(&world, 2), 3, "while a large one is made");
    world.rounds();
    let version = world.view().service(ServiceId::new(1)).unwrap().meta.version;
    world.write(vec![Change::Remove { key: ObjectKey::Service(ServiceId::new(1)), version }]);
    world.round();
    world.ask(3, small("later"));
    world.round();
    assert_eq!(placed(&world, 3), 3, "and while it is removed");
}

#[test]
fn a_service_that_fits_nowhere_takes_no_address() {
    let mut world = World::new(1);
    world.deploy_as(1, ServiceSpec { name: "nowhere".into(), ..nowhere(3_000) });
    let ingress = NetworkId::new(1);
    let held =
        |world: &World| world.view().addresses_in_use(ingress, std::net::Ipv4Addr::UNSPECIFIED).count();
    assert_eq!(held(&world), 0);
    let mut apart = ServiceSpec { name: "apart".into(), ..spec(2) };
    apart.task.networks.clear();
    world.deploy_as(2, apart);
    assert_eq!(held(&world), 2, "an address comes with the node");
    world.change_node(1, |node| drop(node.spec.labels.insert("missing".into(), "yes".into())));
    assert_eq!(world.count(|task| task.status.state == TaskState::Assigned), 3_002);
}

#[test]
fn tasks_that_publish_nothing_leave_the_last_ingress_addresses_to_those_that_do() {
    let mut world = World::new(1);
    let mut ingress = Network::clone(world.view().ingress().unwrap());
    ingress.subnet = "10.255.0.0/26".parse().ok();
    world.write(vec![Change::Update(ingress.into())]);
    let mut deploy = |id: u128, replicas, ports| {
        let mut spec = ServiceSpec { name: format!("s{id}"), ..spec(replicas) };
        (spec.task.networks, spec.endpoint.ports) = (Vec::new(), ports);
        let id = world.deploy_as(id, spec);
        assert_eq!(world.count(|task| !task.is_assigned()), 0);
        world.count(|task| task.service == id && !task.networks.is_empty())
    };
    assert!((45..=47).contains(&deploy(1, 500, Vec::new())));
    let port = PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: 0,
        mode: PortMode::Ingress,
        address: None,
    };
    assert_eq!(deploy(2, 10, vec![port]), 10);
}
