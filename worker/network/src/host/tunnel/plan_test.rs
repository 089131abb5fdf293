//! Tests of the plan for the tunnel.

use super::*;
use crate::tests::lab::{Cell, on, service, table};

fn peer(number: u16) -> Peer {
    let address = Ipv4Addr::new(192, 0, 2, number.to_be_bytes()[1]);
    Peer {
        node: NodeId::new(number.into()),
        number,
        address,
        key: Some(TunnelKey([1; 32])),
        ipv6: true,
        vxlan_in_wireguard: true,
    }
}

fn cell(node: u128, addresses: Vec<crate::Address>) -> Cell {
    Cell { node: NodeId::new(node), ..Cell::new("cell", addresses) }
}

fn seen_by_one(peers: Vec<Peer>, backends: &[&Cell]) -> EndpointTable {
    EndpointTable { own: Some(peer(1)), peers, ..table(1, vec![service("web", 100, backends)]) }
}

#[test]
fn routes_lead_to_tasks_on_nodes_and_networks_that_are_known() {
    let mut strange = on(1, 7);
    strange.network = NetworkId::new(9);
    let cells = [
        cell(1, vec![on(1, 5)]),
        cell(2, vec![on(1, 6), strange, on(2, 6)]),
        cell(3, vec![on(1, 8)]),
        cell(4, vec![on(1, 9)]),
    ];
    let wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
    let [two, three] = [2, 3].map(|number| Number::new(number).unwrap());
    let tunnel_plan = TunnelPlan::new(&wanted, 1450).with_small([(three, 1230)].into());
    let reaches: Vec<_> =
        wanted.services[0].backends.iter().map(|one| tunnel_plan.reaches(one, NetworkId::new(1))).collect();
    assert_eq!(reaches, [true, true, true, false]);
    let local = BTreeSet::from([on(1, 8).address]);
    let entries = tunnel_plan.entries(Kind::Unencrypted, &local);
    let routes: Vec<_> =
        entries.iter().filter(|entry| matches!(entry, TunnelEntry::Route(..))).copied().collect();
    let route = |address: Ipv4Addr, number, mtu| TunnelEntry::Route(address.into(), number, mtu);
    let to_tasks = [route(on(1, 6).address, two, 0), route(on(2, 6).address, two, 0)];
    let to_nodes = [route(three.hop(), three, 0), route(two.hop(), two, 0)];
    assert_eq!(routes, [to_tasks, to_nodes].concat());
    assert_eq!(entries.len(), 2 * 5 + 1 + 2);
    let back = |number, mtu| TunnelEntry::Back(Family::V4, number, mtu);
    assert!(entries.contains(&back(two, 0)) && entries.contains(&back(three, 1230)));
    let tunnel_plan = tunnel_plan.with_small([(two, 1230)].into());
    let entries = tunnel_plan.entries(Kind::Unencrypted, &local);
    assert!(entries.contains(&route(on(1, 6).address, two, 1230)));
    let sealed = |number| tunnel_plan.route_mtu(Family::V4, number, Kind::Encrypted);
    assert_eq!((sealed(two), sealed(three)), (1170, 0));
}

#[test]
fn on_networks_with_ipv6_the_addresses_beside_are_led_to_as_well() {
    let cells = [cell(2, vec![on(1, 6), on(2, 6)])];
    let mut wanted = seen_by_one(vec![peer(2)], &cells.each_ref());
    wanted.networks[0].subnet6 = "fd00:1::/64".parse().ok();
    let two = Number::new(2).unwrap();
    let tunnel_plan = TunnelPlan::new(&wanted, 1450).with_small([(two, 1230)].into());
    let entries = tunnel_plan.entries(Kind::Unencrypted, &BTreeSet::new());
    let six: IpAddr = "fd00:1::6".parse().unwrap();
    let of_ipv6: Vec<_> = [
        TunnelEntry::Neighbour(Family::V6, two),
        TunnelEntry::Back(Family::V6, two, IPV6_MTU_MIN),
        TunnelEntry::Rule(Family::V6, two),
        TunnelEntry::Gate(Family::V6),
        TunnelEntry::Route(six, two, IPV6_MTU_MIN),
    ]
    .into();
    assert!(of_ipv6.iter().all(|entry| entries.contains(entry)));
    wanted.networks[0].subnet6 = None;
    let without = TunnelPlan::new(&wanted, 1450).with_small([(two, 1230)].into());
    let without = without.entries(Kind::Unencrypted, &BTreeSet::new());
    assert_eq!(entries.difference(&without).copied().collect::<Vec<_>>(), of_ipv6);
    // A node without IPv6 gets no IPv6 routes.
    wanted.networks[0].subnet6 = "fd00:1::/64".parse().ok();
    wanted.peers[0].ipv6 = false;
    let partly = TunnelPlan::new(&wanted, 1450);
    assert!(
        !partly.entries(Kind::Unencrypted, &BTreeSet::new()).iter().any(|it| it.destination() == Some(six))
    );
    assert_eq!([&tunnel_plan, &partly].map(|it| it.takes_ipv6(on(1, 6).address)), [true, false]);
    let addresses = [on(1, 6).address, on(2, 6).address].into();
    assert_eq!(tunnel_plan.with_pairs(&addresses).len(), 3);
    let some = tunnel_plan.entries_of(Kind::Unencrypted, &BTreeSet::new(), &addresses);
    assert!(some.len() == 3 && some.is_subset(&entries));
}

#[test]
fn an_address_that_moves_is_where_it_gets_connections() {
    for (here, there) in [(1, 2), (2, 1), (2, 3), (3, 2)] {
        let cells = [cell(here, vec![on(1, 5)]), cell(there, vec![on(1, 5)])];
        let mut wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
        wanted.services[0].backends[0].ready = false;
        let tunnel_plan = TunnelPlan::new(&wanted, 1450);
        let number = Number::new(there as u16).filter(|number| number.value() > 1);
        assert_eq!(
            tunnel_plan.routes.get(&on(1, 5).address).copied(),
            number.map(|it| (it, Kind::Unencrypted))
        );
    }
}

#[test]
fn what_makes_no_sense_is_left_out() {
    let mut odd = vec![peer(1), peer(0), peer(u16::MAX), peer(2), peer(3)];
    odd[3].address = Ipv4Addr::UNSPECIFIED;
    let tunnel_plan = TunnelPlan::new(&seen_by_one(odd, &[]), 1450);
    assert!(tunnel_plan.peers.keys().eq([&Number::new(3).unwrap()]));
    assert_eq!(tunnel_plan.end().unwrap().outer.port, TUNNEL_PORT_DEFAULT);
    let mut nobody = seen_by_one(vec![peer(2)], &[]);
    for own in [Some(peer(0)), None] {
        nobody.own = own;
        let tunnel_plan = TunnelPlan::new(&nobody, 1450);
        assert!(Kind::ALL.iter().all(|kind| tunnel_plan.entries(*kind, &BTreeSet::new()).is_empty()));
        assert!(tunnel_plan.end().is_none() && tunnel_plan.peers.is_empty());
    }
}

#[test]
fn an_encrypted_network_is_reached_by_the_sealed_link_or_not_at_all() {
    let cells = [cell(2, vec![on(1, 6), on(2, 6)]), cell(3, vec![on(1, 8), on(2, 8)])];
    let mut wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
    wanted.networks[0].encrypted = true;
    wanted.peers[1].key = None;
    let mut tunnel_plan = TunnelPlan::new(&wanted, 1450);
    let routes = |tunnel_plan: &TunnelPlan, kind| -> Vec<IpAddr> {
        let entries = tunnel_plan.entries(kind, &BTreeSet::new()).into_iter();
        entries.filter_map(|entry| entry.destination()).collect()
    };
    let [first, second, third] = [on(1, 6), on(2, 6), on(2, 8)].map(|entry| IpAddr::from(entry.address));
    assert_eq!(routes(&tunnel_plan, Kind::Encrypted), [first], "there is no key of node 3");
    assert_eq!(routes(&tunnel_plan, Kind::Unencrypted), [second, third]);
    let backends = &wanted.services[0].backends;
    let reaches = |tunnel_plan: &TunnelPlan| -> Vec<_> {
        let ways = backends.iter().flat_map(|one| [1, 2].map(|network| (one, NetworkId::new(network))));
        ways.map(|(one, network)| tunnel_plan.reaches(one, network)).collect()
    };
    assert_eq!(reaches(&tunnel_plan), [true, true, false, true]);
    assert_eq!(tunnel_plan.keyless().map(|(number, _)| number.value()).collect::<Vec<_>>(), [3]);
    let sealed = tunnel_plan.device(Kind::Encrypted).unwrap();
    assert_eq!((sealed.mtu, tunnel_plan.seal().unwrap().outer.port), (1390, 4790));
    tunnel_plan.lose(Kind::Encrypted);
    assert_eq!(reaches(&tunnel_plan), [false, true, false, true]);
    assert!(
        tunnel_plan.entries(Kind::Encrypted, &BTreeSet::new()).is_empty() && tunnel_plan.seal().is_none()
    );
    assert_eq!(routes(&tunnel_plan, Kind::Unencrypted), [second, third]);
}
