//! The rules for packets that arrive through the tunnel or leave through it.
//!
//! A client keeps its address when its packets go to another node, so a reply's destination address would not
//! lead it back to the node with the translation. Therefore the node that a connection came from is stored as
//! the connection's mark. Replies get this mark, and a routing rule for it sends them back to that node,
//! where the translation is undone.
//!
//! Connections to addresses of encrypted networks use the sealed link, all others the unencrypted one. The
//! routes ensure this; packets on the wrong link are dropped.

use skep_model::limits;

use super::sets::{BACK, HOPS, OWN, PEERS, SEALED, SUBNETS};
use super::terms::{
    ORIGINAL, R0, REPLY, accept, back_sealed, container, destination, destination_twice, direction, drop,
    follow_back, link, local, member, of_sealed, protocol, refuse, rule, second, source, source_nat, tunnel,
};
use crate::host::tunnel::{Kind, TunnelEnd, VNI};
use crate::kernel::family::Family;
use crate::kernel::nft::{Base, Batch, CtKey, Expression, MetaKey};

pub(super) fn install(batch: &mut Batch, end: Option<&TunnelEnd>) {
    let family = batch.family();
    if family == Family::V4 {
        // First, because later rules would drop the probes.
        probes(batch);
        sealed_echoes(batch);
    }
    arrive(batch);
    go_back(batch);
    if family == Family::V4 {
        sealed_echoes_back(batch);
    }
    if let Some(end) = end {
        if family == Family::V4 {
            envelopes(batch, end.outer.port);
        }
        leave(batch, end);
    }
}

/// Types of ICMP messages (RFC 792).
const ECHO_REQUEST: u8 = 8;
const ECHO_REPLY: u8 = 0;
/// Each link, and whether packets of encrypted networks are wrong there (true), or those of other networks
/// (false).
const STRANGE: [(Kind, bool); 2] = [(Kind::Unencrypted, true), (Kind::Encrypted, false)];

/// The last `length` bytes of the frame's source hardware address.
fn from_mac(length: u32) -> Expression {
    Expression::Payload { base: Base::Link, offset: 12 - length, length, to: R0 }
}

/// Marks the connection with the node that the frame came from.
fn remember_node() -> [Expression; 2] {
    [from_mac(4), Expression::SetCt { key: CtKey::Mark, from: R0 }]
}

fn arrive(batch: &mut Batch) {
    let family = batch.family();
    let from_tunnel = tunnel(MetaKey::GroupIn, true);
    // A client may use the same source port for connections through two nodes, which may lead to the same
    // task. With a separate zone for each node the second connection is not mistaken for the first, and gets
    // another source port.
    let zone = [from_mac(2), Expression::SetOriginalZone { from: R0 }];
    batch.rule("apart", &rule([&from_tunnel, &zone]));
    for (kind, strange) in STRANGE {
        batch.rule("arrive", &rule([&link(MetaKey::GroupIn, kind), &of_sealed(family, strange), &[drop()]]));
    }

    batch.rule("arrive", &rule([&from_tunnel, &direction(ORIGINAL), &remember_node()]));
    batch.rule("arrive", &rule([&from_tunnel, &direction(REPLY), &[accept()]]));
    // For packets that belong to no connection, the destination decides.
    for (kind, strange) in STRANGE {
        let there = [member(&SEALED, !strange), drop()];
        let arriving = link(MetaKey::GroupIn, kind);
        batch.rule("arrive", &rule([&arriving, &destination_twice(family), &there]));
    }
    let to_container = [member(&OWN, false), accept()];
    batch.rule("arrive", &rule([&from_tunnel, &destination_twice(family), &to_container]));
    let to_others = [destination(family, R0), member(&SUBNETS, false), refuse()];
    batch.rule("arrive", &rule([&from_tunnel, &to_others]));
    batch.rule("arrive", &rule([&from_tunnel, &[drop()]]));
}

/// Nodes probe the paths to each other, with their own addresses in the unencrypted link. Nobody else reaches
/// this port: a packet from the link with a peer's address was sent by that peer (see `strangers`).
fn probes(batch: &mut Batch) {
    let port = limits::PROBE_PORT.to_be_bytes();
    let ports = [
        Expression::Payload { base: Base::Transport, offset: 0, length: 4, to: R0 },
        Expression::Compare { from: R0, equal: true, value: [port, port].concat() },
    ];
    let ours = rule([&protocol(17), &ports]);
    let here = local(Expression::DestinationKind { to: R0 });
    let from_peer = [source(Family::V4, R0), member(&HOPS, false)];
    let arriving = rule([&link(MetaKey::GroupIn, Kind::Unencrypted), &ours, &from_peer, &here]);
    batch.rule("apart", &rule([&arriving, &[Expression::NoTrack]]));
    batch.rule("arrive", &rule([&arriving, &[accept()]]));
    // While the daemon is down, the kernel's echo shows that the tunnel works.
    let request = [
        Expression::Payload { base: Base::Transport, offset: 0, length: 1, to: R0 },
        Expression::Compare { from: R0, equal: true, value: vec![ECHO_REQUEST] },
    ];
    let from_host = [source(Family::V4, R0), member(&PEERS, false)];
    let echo = rule([&link(MetaKey::GroupIn, Kind::Unencrypted), &protocol(1), &request, &from_host, &here]);
    batch.rule("arrive", &rule([&echo, &remember_node(), &[accept()]]));
    // Untracked packets are not translated, so they arrive with the address inside the tunnel.
    let to_peer = [destination(Family::V4, R0), member(&HOPS, false), Expression::NoTrack];
    batch.rule("send", &rule([&link(MetaKey::GroupOut, Kind::Unencrypted), &ours, &to_peer]));
}

/// Matches an ICMP message with the identifier of echoes through the encrypted link. Their identifier and sequence number
/// together are the mark that leads to the node.
fn sealed_echo(kind: u8) -> Vec<Expression> {
    let is = |offset, value: Vec<u8>| {
        let length = u32::try_from(value.len()).unwrap_or_default();
        [
            Expression::Payload { base: Base::Transport, offset, length, to: R0 },
            Expression::Compare { from: R0, equal: true, value },
        ]
    };
    rule([&protocol(1), &is(0, vec![kind]), &is(4, Kind::Encrypted.mark_prefix().to_vec())])
}

/// Nodes also ping each other through the encrypted link, although their addresses belong to no encrypted network.
fn sealed_echoes(batch: &mut Batch) {
    let (request, reply) = (sealed_echo(ECHO_REQUEST), sealed_echo(ECHO_REPLY));
    let mark = [
        Expression::Payload { base: Base::Transport, offset: 4, length: 4, to: R0 },
        Expression::SetMeta { key: MetaKey::Mark, from: R0 },
    ];
    batch.rule("answer", &rule([&request, &[destination(Family::V4, R0), member(&HOPS, false)], &mark]));
    let (arriving, leaving) =
        (link(MetaKey::GroupIn, Kind::Encrypted), link(MetaKey::GroupOut, Kind::Encrypted));
    let from_host = [source(Family::V4, R0), member(&PEERS, false)];
    let here = local(Expression::DestinationKind { to: R0 });
    batch.rule("arrive", &rule([&arriving, &request, &from_host, &here, &remember_node(), &[accept()]]));
    batch.rule("arrive", &rule([&arriving, &reply, &direction(REPLY), &[accept()]]));
    for echo in [request, reply] {
        let own = local(Expression::SourceKind { to: R0 });
        batch.rule("unmark", &rule([&leaving, &echo, &own, &without_mark(), &[accept()]]));
    }
}

/// After [`go_back`], which would send these replies through the unencrypted link.
fn sealed_echoes_back(batch: &mut Batch) {
    batch.rule("answer", &back_sealed(&sealed_echo(ECHO_REPLY)));
}

fn without_mark() -> [Expression; 2] {
    [
        Expression::Immediate { to: R0, value: vec![0; 4] },
        Expression::SetMeta { key: MetaKey::Mark, from: R0 },
    ]
}

fn go_back(batch: &mut Batch) {
    let family = batch.family();
    for follow in follow_back(family) {
        batch.rule("arrive", &rule([&container(MetaKey::GroupIn, true), &follow]));
        batch.rule("answer", &follow);
    }
    for (kind, strange) in STRANGE {
        batch.rule("unmark", &rule([&link(MetaKey::GroupOut, kind), &of_sealed(family, strange), &[drop()]]));
    }
    batch.rule("unmark", &rule([&tunnel(MetaKey::GroupOut, true), &without_mark()]));
}

/// The outer packets of the tunnel. Other programs' tunnels may use the same port with other identifiers.
fn envelopes(batch: &mut Batch, port: u16) {
    let [_, vni @ ..] = VNI.to_be_bytes();
    let ours = [
        Expression::Payload { base: Base::Transport, offset: 2, length: 2, to: R0 },
        Expression::Compare { from: R0, equal: true, value: port.to_be_bytes().to_vec() },
        // After the 8 bytes of the UDP header, the fifth to seventh byte of the VXLAN header.
        Expression::Payload { base: Base::Transport, offset: 12, length: 3, to: R0 },
        Expression::Compare { from: R0, equal: true, value: vni.to_vec() },
    ];
    let ours = rule([&protocol(17), &ours]);
    let of_strangers = rule([&ours, &[source(Family::V4, R0), member(&PEERS, true), drop()]]);
    batch.rule("strangers", &of_strangers);
    // Containers reach other nodes' addresses with this host's address as their source. They must not be able
    // to send tunnel packets in its name.
    batch.rule("guard", &of_strangers);
    // They use a new source port for each inner connection and get no replies. Tracked, they would fill the
    // host's connection table.
    let here = local(Expression::DestinationKind { to: R0 });
    batch.rule("apart", &rule([&ours, &here, &[Expression::NoTrack]]));
    batch.rule("send", &rule([&ours, &[Expression::NoTrack]]));
}

/// The host itself appears with the tunnel address that other nodes know; its other addresses may also exist
/// on another node. If a node uses our published port and is balanced to one of its own tasks, it would drop
/// packets with its own source address, so it sees ours.
fn leave(batch: &mut Batch, end: &TunnelEnd) {
    let family = batch.family();
    let to_tunnel = tunnel(MetaKey::GroupOut, true);
    let shown = source_nat(end.shown(family));
    let own = local(Expression::SourceKind { to: R0 });
    batch.rule("leave", &rule([&to_tunnel, &own, &shown]));
    let back = [source(family, R0), Expression::NextHop { to: second(family) }, member(&BACK, false)];
    batch.rule("leave", &rule([&to_tunnel, &back, &shown]));
}
