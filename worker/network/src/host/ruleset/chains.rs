//! The base chains and their rules.

use std::net::IpAddr;

use skep_model::limits::PROXY_ADDRESS;

use super::sets::{EGRESS, HOPS, INGRESS, OWN, SAME, SOURCES, SUBNETS};
use super::terms::{
    ORIGINAL, R0, R1, REFUSE, accept, container, destination, destination_twice, direction, drop, local,
    loopback, member, outside, protocol, refuse, rule, source, source_and_destination, source_nat,
};
use super::{sets, terms, tunnel};
use crate::host::services::KeyKind;
use crate::host::tunnel::TunnelEnd;
use crate::kernel::family::Family;
use crate::kernel::nft::{Base, Batch, CtKey, Expression, Hook, MetaKey, Table};

/// The table of a family. Both tables are built by the same rules, except for rules that concern only one
/// family.
pub(crate) fn table(family: Family) -> Table {
    Table { family, name: "skep" }
}

/// The index of the link `lo` in every network namespace (`LOOPBACK_IFINDEX` of the kernel's net/flow.h).
const LOOPBACK_INDEX: u32 = 1;

const HOOKS: [(&str, Hook); 13] = [
    ("spoof", Hook { kind: "filter", number: 0, priority: -300 }),
    ("apart", Hook { kind: "filter", number: 0, priority: -300 }),
    ("arrive", Hook { kind: "filter", number: 0, priority: -150 }),
    ("isolate", Hook { kind: "filter", number: 0, priority: -150 }),
    ("translate", Hook { kind: "nat", number: 0, priority: -100 }),
    ("strangers", Hook { kind: "filter", number: 1, priority: -150 }),
    ("guard", Hook { kind: "filter", number: 2, priority: 0 }),
    ("send", Hook { kind: "filter", number: 3, priority: -300 }),
    ("answer", Hook { kind: "route", number: 3, priority: -150 }),
    ("local", Hook { kind: "nat", number: 3, priority: -100 }),
    ("gone", Hook { kind: "filter", number: 3, priority: 0 }),
    ("unmark", Hook { kind: "filter", number: 4, priority: -150 }),
    ("leave", Hook { kind: "nat", number: 4, priority: 100 }),
];

/// Creates the table, or updates an older one; elements of sets and the chains that choose tasks are kept.
/// When the host itself is the client, local containers see the address `own`, and containers on other nodes
/// see the one of its tunnel `end`.
pub(crate) fn install(batch: &mut Batch, own: Option<IpAddr>, end: Option<&TunnelEnd>) {
    batch.table();
    for set in sets::SETS {
        batch.set(set);
    }
    batch.chain(REFUSE, None);
    batch.flush_chain(REFUSE);
    for (name, hook) in HOOKS {
        batch.chain(name, Some(hook));
        batch.flush_chain(name);
    }
    batch.rule(REFUSE, &rule([&protocol(6), &[Expression::RejectReset]]));
    batch.rule(REFUSE, &[Expression::RejectPort]);
    spoof(batch);
    isolate(batch);
    translate(batch);
    guard(batch);
    leave(batch, own);
    tunnel::install(batch, end);
}

fn spoof(batch: &mut Batch) {
    let family = batch.family();
    let from_us = container(MetaKey::GroupIn, true);
    let link = [
        Expression::Meta { key: MetaKey::InterfaceIn, to: R0 },
        Expression::Flip { register: R0, bits: sets::UNNAMED_LINK.to_ne_bytes().to_vec() },
    ];
    batch.rule("spoof", &rule([&from_us, &link, &[source(family, R1), member(&SOURCES, true), drop()]]));
    // The kernel would drop these only after translation, when a port on 127.0.0.1 has already led them to a container.
    let not_lo = [
        Expression::Meta { key: MetaKey::InterfaceIn, to: R0 },
        Expression::Compare { from: R0, equal: false, value: LOOPBACK_INDEX.to_ne_bytes().to_vec() },
    ];
    batch.rule("spoof", &rule([&not_lo, &loopback(family, destination(family, R0)), &[drop()]]));
}

fn isolate(batch: &mut Batch) {
    let family = batch.family();
    batch.rule("isolate", &rule([&container(MetaKey::GroupIn, false), &[accept()]]));
    // Established or related.
    batch.rule(
        "isolate",
        &[
            Expression::Ct { key: CtKey::State, to: R0 },
            Expression::Mask { register: R0, mask: 6_u32.to_ne_bytes().to_vec() },
            Expression::Compare { from: R0, equal: false, value: vec![0; 4] },
            accept(),
        ],
    );
    if family == Family::V6 {
        discovery(batch);
    }
    batch.rule("isolate", &rule([&destination_twice(family), &[member(&INGRESS, false), refuse()]]));
    batch.rule("isolate", &rule([&source_and_destination(family), &[member(&SAME, false), accept()]]));
    batch.rule("isolate", &[destination(family, R0), member(&SUBNETS, false), refuse()]);
    batch.rule("isolate", &[source(family, R0), member(&EGRESS, false), accept()]);
    batch.rule("isolate", &[refuse()]);
}

/// Containers may ask for the hardware address of the gateway. They have a permanent entry for it, but a user
/// in the container may delete that. Packets to link-local and multicast addresses never get beyond the host.
fn discovery(batch: &mut Batch) {
    // Neighbour solicitations and advertisements (RFC 4861), to fe80::/10 or ff00::/8.
    for kind in [135, 136] {
        for (mask, value) in [([0xff, 0xc0], [0xfe, 0x80]), ([0xff, 0], [0xff, 0])] {
            let asks = [
                Expression::Payload { base: Base::Transport, offset: 0, length: 1, to: R0 },
                Expression::Compare { from: R0, equal: true, value: vec![kind] },
                Expression::Payload { base: Base::Network, offset: 24, length: 2, to: R0 },
                Expression::Mask { register: R0, mask: mask.to_vec() },
                Expression::Compare { from: R0, equal: true, value: value.to_vec() },
                accept(),
            ];
            batch.rule("isolate", &rule([&protocol(58), &asks]));
        }
    }
}

fn translate(batch: &mut Batch) {
    let family = batch.family();
    let here = local(Expression::DestinationKind { to: R0 });
    let to_vip = KeyKind::Vip.find_turn(family);
    let to_ports = [KeyKind::PortAt, KeyKind::Port].map(|kind| rule([&here, &kind.find_turn(family)]));
    // The rules are there twice: while an element is being replaced, a lookup may find neither the old nor
    // the new one (seen as one refused connection in several thousand). The second lookup finds it.
    for _ in 0..2 {
        batch.rule("translate", &rule([&container(MetaKey::GroupIn, true), &to_vip]));
        batch.rule("local", &to_vip);
        for to_port in &to_ports {
            batch.rule("translate", to_port);
            batch.rule("local", to_port);
        }
    }
}

fn guard(batch: &mut Batch) {
    let family = batch.family();
    let of_network = [destination(family, R0), member(&SUBNETS, false)];
    batch.rule("guard", &rule([&outside(MetaKey::GroupOut), &of_network, &[refuse()]]));
    // In the output hook the link is still that of the untranslated destination, but the route is already the
    // translated one: to a container or to another node.
    let hop = Expression::NextHop { to: R0 };
    let nowhere = [hop, member(&SUBNETS, true), member(&HOPS, true), refuse()];
    // Not replies: a host whose address lies in one of our networks must be able to join and be told of it.
    batch.rule("gone", &rule([&of_network, &direction(ORIGINAL), &nowhere]));
    let links =
        [container(MetaKey::GroupOut, true).to_vec(), terms::tunnel(MetaKey::GroupOut, true).to_vec()];
    for to_task in links {
        let parts =
            [&outside(MetaKey::GroupIn)[..], &to_task, &direction(ORIGINAL), &untranslated(), &[drop()]];
        batch.rule("guard", &rule(parts));
    }
}

/// Matches connections that no virtual address or published port has led here.
fn untranslated() -> [Expression; 3] {
    [
        Expression::Ct { key: CtKey::Status, to: R0 },
        // IPS_DST_NAT.
        Expression::Mask { register: R0, mask: 0x20_u32.to_ne_bytes().to_vec() },
        Expression::Compare { from: R0, equal: true, value: vec![0; 4] },
    ]
}

fn leave(batch: &mut Batch, own: Option<IpAddr>) {
    let family = batch.family();
    if family == Family::V4 {
        // All nodes can use one address, since replies find their way back by the connection's mark.
        let from_host = rule([&local(Expression::SourceKind { to: R0 }), &untranslated()]);
        let to_task = rule([&destination_twice(family), &[member(&INGRESS, false)]]);
        for link in [&container(MetaKey::GroupOut, true)[..], &terms::tunnel(MetaKey::GroupOut, true)] {
            batch.rule("leave", &rule([link, &from_host, &to_task, &source_nat(PROXY_ADDRESS.into())]));
        }
    }
    let to_us = container(MetaKey::GroupOut, true);
    // If a task is balanced to itself, it sees the address that it connected to as the client. It answers
    // from the address at which it was asked, even with a UDP socket that is not bound to an address.
    let to_itself = [member(&OWN, false), Expression::AskedFor { to: R0 }, Expression::Snat { address: R0 }];
    batch.rule("leave", &rule([&to_us, &source_and_destination(family), &to_itself]));
    // Inside a container, 127.0.0.1 means the container. With masquerading, the gateway's address would
    // appear as the client.
    let shown = own.map_or_else(|| vec![Expression::Masquerade], |own| source_nat(own).to_vec());
    batch.rule("leave", &rule([&to_us, &loopback(family, source(family, R0)), &shown]));
    let may = [source(family, R0), member(&EGRESS, false)];
    let away = [destination(family, R0), member(&SUBNETS, true), Expression::Masquerade];
    batch.rule("leave", &rule([&outside(MetaKey::GroupOut), &may, &away]));
}
