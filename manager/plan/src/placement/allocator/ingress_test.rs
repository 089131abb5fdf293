//! Tests of an ingress network that grows.

use skep_model::{Change, NetworkId, NetworkSpec, Node};

use super::address_test::{World, asked};

/// A pool of 64 addresses, whose ingress network has 8.
fn world() -> World {
    let mut world = World::new("10.20.0.0/26", 29);
    world.network(1, NetworkSpec { ingress: true, ..asked("", "", "") });
    world.service(1, &[1]);
    world
}

/// Adds 40 tasks, and returns how many got an address.
fn fill(world: &mut World) -> usize {
    (1..=40).for_each(|id| world.task(id, 1));
    world.allocate();
    (1..=40).filter_map(|id| world.address(id)).count()
}

#[test]
fn it_doubles_up_to_half_of_the_pool_and_addresses_stay() {
    let mut world = world();
    let six = |world: &World, last: u8| {
        world.view().network(NetworkId::new(1)).unwrap().ipv6_of([10, 20, 0, last].into()).unwrap()
    };
    let before = six(&world, 3);
    assert_eq!(fill(&mut world), 28);
    assert_eq!(world.subnet(1).unwrap(), "10.20.0.0/27");
    assert_eq!(six(&world, 3), before);
    assert_eq!(six(&world, 30).to_bits(), before.to_bits() + 27);
}

#[test]
fn other_networks_take_its_room_last_and_then_keep_it() {
    let mut world = world();
    (2..=6).for_each(|id| world.network(id, asked("", "", "")));
    assert_eq!([2, 6].map(|id| world.subnet(id).unwrap()), ["10.20.0.32/29", "10.20.0.8/29"]);
    assert_eq!(fill(&mut world), 4);
}

#[test]
fn it_does_not_grow_over_a_host() {
    let mut world = world();
    let mut node = Node::clone(world.view().nodes().next().unwrap());
    node.status.address = "10.20.0.20".into();
    world.write(vec![Change::Update(node.into())]);
    fill(&mut world);
    assert_eq!(world.subnet(1).unwrap(), "10.20.0.0/28");
}

#[test]
fn where_it_cannot_grow_no_room_is_left_for_it() {
    let mut world = world();
    world.network(2, asked("10.20.0.8/29", "", ""));
    world.network(3, asked("", "", ""));
    assert_eq!(world.subnet(3).unwrap(), "10.20.0.16/29");
}
