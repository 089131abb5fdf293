//! Tests of published ports.

use std::sync::Arc;

use skep_model::{
    Change, NetworkId, NetworkSpec, PortConfig, PortMode, Protocol, Service, ServiceId, Timestamp,
};

use super::address_test::{World, asked};

/// Gives a service another published port.
fn publish(world: &mut World, id: u128, published: u16) {
    let service = Arc::clone(world.view().service(ServiceId::new(id)).unwrap());
    let mut spec = (*service.spec).clone();
    let port =
        PortConfig { protocol: Protocol::Tcp, target: 80, published, mode: PortMode::Ingress, address: None };
    spec.endpoint.ports = vec![port];
    let (next, revision) = service.with_spec(Arc::new(spec), Timestamp::from_nanos(1));
    world.write(vec![Change::Update(next.into()), Change::Create(revision.into())]);
}

fn service(world: &World, id: u128) -> Arc<Service> {
    Arc::clone(world.view().service(ServiceId::new(id)).unwrap())
}

#[test]
fn services_swap_their_ports_and_have_an_address_on_the_ingress_network() {
    let mut world = World::new("10.0.0.0/16", 24);
    world.network(4, NetworkSpec { ingress: true, ..asked("10.9.0.0/16", "", "") });
    let ports = |world: &World| [1, 2].map(|id| service(world, id).endpoint.ports[0].published);
    for (id, port) in [(1, 8081), (2, 8082)] {
        world.service(id, &[]);
        publish(&mut world, id, port);
    }
    world.allocate();
    assert_eq!(ports(&world), [8081, 8082]);
    // Service discoveries look for it.
    assert!(service(&world, 1).endpoint.vip(NetworkId::new(4)).is_some());
    publish(&mut world, 1, 8082);
    publish(&mut world, 2, 8081);
    world.allocate();
    assert_eq!(ports(&world), [8082, 8081]);
    assert_eq!(service(&world, 1).endpoint.error, "");
}
