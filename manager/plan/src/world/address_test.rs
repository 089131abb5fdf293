//! Tests that networks keep clear of the nodes' addresses and routes, and that unreachable nodes are avoided.

use std::net::Ipv4Addr;

use proptest::prelude::*;
use skep_model::{
    Change, Cluster, ClusterSpec, HostRanges, Network, NetworkId, NetworkSpec, Node, NodeId, ServiceSpec,
    Subnet, TaskState,
};

use super::fixture::{World, network, spec};
use crate::{Refusal, explain, overlapping, relocations};

/// A swarm as `swarm init` makes it, with the network `app` in 10.16.0.0/24.
fn world() -> World {
    let mut world = World::new(2);
    let mut ingress = Network::clone(world.view().ingress().unwrap());
    (ingress.spec.subnet, ingress.subnet) = (None, "10.0.0.0/16".parse().ok());
    world.write(vec![Change::Update(ingress.into())]);
    world.settle();
    assert_eq!(subnets(&world), ["10.0.0.0/16", "10.16.0.0/24"]);
    world
}

fn subnets(world: &World) -> Vec<String> {
    world.view().networks().map(|network| network.subnet.unwrap().to_string()).collect()
}

fn host(world: &mut World, address: &str, routes: &[&str]) {
    let routes = routes.iter().map(|route| route.parse().unwrap());
    world.change_node(2, |node| {
        node.description.ranges = Some(HostRanges::new(address.parse(), routes));
        node.status.address = address.into();
    });
    world.finish();
}

fn set_pool(world: &mut World, pool: &str) -> Result<(), String> {
    let (view, address_pools) = (world.view(), vec![pool.parse().unwrap()]);
    let spec = ClusterSpec { address_pools, pools_given: true, ..ClusterSpec::default() };
    let mut changes = relocations(&view, world.now, &spec)?;
    changes.push(Change::Update(Cluster { spec, ..Cluster::clone(view.cluster().unwrap()) }.into()));
    world.write(changes);
    world.settle();
    world.finish();
    Ok(())
}

/// The last bytes of the addresses in use on `app`, which must all be in its subnet.
fn used(world: &World) -> Vec<u8> {
    let (view, id) = (world.view(), NetworkId::new(2));
    let subnet = view.network(id).unwrap().subnet.unwrap();
    let all = view.addresses_in_use(id, Ipv4Addr::UNSPECIFIED);
    all.inspect(|address| assert!(subnet.contains(*address))).map(|address| address.octets()[3]).collect()
}

#[test]
fn unused_networks_make_way_for_the_networks_of_clouds() {
    for (address, routes, wanted) in [
        ("10.0.0.4", &["10.0.0.0/16", "10.0.0.1/32"][..], ["10.32.0.0/16", "10.16.0.0/24", "10.1.0.0/24"]),
        ("10.0.0.4", &["10.0.0.0/24"], ["10.32.0.0/16", "10.16.0.0/24", "10.1.0.0/24"]),
        ("10.16.9.2", &[], ["10.0.0.0/16", "10.16.0.0/24", "10.17.0.0/24"]),
        ("10.7.0.4", &["10.0.0.0/8", "172.17.0.0/16"], ["172.16.0.0/16", "172.24.0.0/24", "172.24.1.0/24"]),
        ("5.6.7.8", &["0.0.0.0/1", "128.0.0.0/1"], ["10.0.0.0/16", "10.16.0.0/24", "10.16.1.0/24"]),
    ] {
        let mut world = world();
        host(&mut world, address, routes);
        let later = network(3, NetworkSpec { name: "later".into(), ..NetworkSpec::default() });
        world.write(vec![Change::Create(later.into())]);
        world.settle();
        assert_eq!(subnets(&world), wanted, "{address} {routes:?}");
        assert_eq!(overlapping(&world.view(), world.now), []);
    }
}

#[test]
fn a_network_in_use_stays_and_gives_out_no_address_of_a_node() {
    let mut world = world();
    world.deploy(spec(2));
    world.finish();
    assert_eq!(used(&world), [2, 3, 4]);
    host(&mut world, "10.16.0.3", &["10.16.0.0/28"]);
    assert_eq!((used(&world), world.running()), (vec![2, 4, 16], 2), "only the task at .3 is replaced");
    assert_eq!(overlapping(&world.view(), world.now)[0].0.spec.name, "app");

    // A route covers all of it. Tasks must still start.
    host(&mut world, "10.16.0.17", &["10.16.0.0/16", "10.16.0.18/32"]);
    world.deploy(spec(3));
    assert_eq!(used(&world), [2, 4, 16, 19]);
}

#[test]
fn a_new_pool_moves_networks_with_their_tasks_and_virtual_addresses() {
    let mut world = world();
    world.deploy(spec(3));
    world.finish();
    host(&mut world, "10.16.0.200", &["10.16.0.0/16"]);
    set_pool(&mut world, "10.0.0.0/8").unwrap();
    assert_eq!(subnets(&world), ["10.0.0.0/16", "10.17.0.0/24"], "only what overlaps is moved");
    assert_eq!((used(&world).len(), world.running()), (4, 3));

    assert_eq!(set_pool(&mut world, "192.168.0.0/24"), Err("app".into()));
    set_pool(&mut world, "172.20.0.0/16").unwrap();
    assert_eq!(subnets(&world), ["172.20.0.0/18", "172.20.128.0/24"]);
    assert_eq!((used(&world).len(), world.running()), (4, 3));

    // The user's choice holds, even if a route covers it.
    set_pool(&mut world, "10.16.0.0/16").unwrap();
    assert_eq!((overlapping(&world.view(), world.now).len(), world.running()), (2, 3));
}

#[test]
fn an_unreachable_node_keeps_its_tasks_and_gets_only_those_without_networks() {
    let mut world = world();
    let on_it = |world: &World| {
        world.count(|task| task.node == Some(NodeId::new(2)) && task.status.state == TaskState::Running)
    };
    world.deploy(spec(2));
    world.change_node(2, |node| node.status.unreachable = true);
    let id = world.deploy(spec(6));
    world.finish();
    assert_eq!((world.running(), on_it(&world)), (6, 1));
    assert_eq!(explain(&world.view(), id, world.now)[1].rank, Err(Refusal::Unreachable));
    let mut alone = ServiceSpec { name: "alone".into(), ..spec(2) };
    alone.task.networks.clear();
    world.deploy_as(78, alone);
    world.finish();
    assert_eq!(on_it(&world), 2);
}

fn subnet() -> impl Strategy<Value = Subnet> {
    let of = |(last, prefix_bits)| Subnet { address: Ipv4Addr::new(10, 0, 0, last), prefix_bits }.widened(32);
    (any::<u8>(), 22..=32_u8).prop_map(of)
}

proptest! {
    #[test]
    fn the_index_finds_exactly_what_overlaps(routes in prop::collection::vec(subnet(), 0..20), asked in subnet()) {
        let mut world = World::new(1);
        let mut node = Node::clone(world.view().nodes().next().unwrap());
        let ranges = HostRanges::new([], routes);
        let wanted: Vec<_> = ranges.all().filter(|range| range.overlaps(asked)).collect();
        node.description.ranges = Some(ranges);
        world.write(vec![Change::Update(node.into())]);
        let mut found: Vec<_> = world.view().host_ranges_in(asked).collect();
        found.sort_unstable();
        prop_assert_eq!(found, wanted);
    }
}
