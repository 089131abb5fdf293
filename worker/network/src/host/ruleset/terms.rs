//! Expressions that several rules share.

use std::net::{IpAddr, Ipv6Addr};

use super::sets::SEALED;
use crate::host::links::LINK_GROUP;
use crate::host::tunnel::Kind;
use crate::kernel::family::{Family, octets};
use crate::kernel::nft::{Base, CtKey, Expression, Field, MetaKey, Register, Set, Verdict};

pub(super) const R0: Register = Register(0);
/// The register after a link's index in [`R0`].
pub(super) const R1: Register = Register(1);

/// The register after an address in [`R0`].
pub(super) fn second(family: Family) -> Register {
    Register(Field::Address.length(family) / 4)
}

/// The direction of a packet that opened a connection, for connection tracking; the other direction is that
/// of replies.
pub(super) const ORIGINAL: u8 = 0;
pub(super) const REPLY: u8 = 1;

fn of_group(key: MetaKey, group: u32, equal: bool) -> [Expression; 2] {
    let value = group.to_ne_bytes().to_vec();
    [Expression::Meta { key, to: R0 }, Expression::Compare { from: R0, equal, value }]
}

/// Matches packets that arrive on a container's link (or, without `ours`, on another link). With `GroupOut`,
/// packets that leave there.
pub(super) fn container(key: MetaKey, ours: bool) -> [Expression; 2] {
    of_group(key, LINK_GROUP, ours)
}

/// The same for the links to other nodes.
pub(super) fn tunnel(key: MetaKey, ours: bool) -> [Expression; 3] {
    let [meta, compare] = of_group(key, Kind::Unencrypted.group(), ours);
    let mask = Kind::GROUP_MASK.to_ne_bytes().to_vec();
    [meta, Expression::Mask { register: R0, mask }, compare]
}

/// Matches packets that arrive on this link to other nodes, or with `GroupOut` leave there.
pub(super) fn link(key: MetaKey, kind: Kind) -> [Expression; 2] {
    of_group(key, kind.group(), true)
}

/// Matches packets of connections to an address on an encrypted network, or (without `sealed`) to any other
/// address. The address that a connection was opened to decides for all its packets, including replies and
/// errors.
pub(super) fn of_sealed(family: Family, sealed: bool) -> [Expression; 3] {
    [Expression::LeadsTo { to: R0 }, Expression::LeadsTo { to: second(family) }, member(&SEALED, !sealed)]
}

/// Matches links that are neither a container's nor the tunnel's.
pub(super) fn outside(key: MetaKey) -> [Expression; 5] {
    let [first, second] = container(key, false);
    let [third, fourth, fifth] = tunnel(key, false);
    [first, second, third, fourth, fifth]
}

/// The packet's source address.
pub(in crate::host) fn source(family: Family, to: Register) -> Expression {
    let offset = if family == Family::V4 { 12 } else { 8 };
    Expression::Payload { base: Base::Network, offset, length: Field::Address.length(family), to }
}

/// The packet's destination address.
pub(in crate::host) fn destination(family: Family, to: Register) -> Expression {
    let offset = if family == Family::V4 { 16 } else { 24 };
    Expression::Payload { base: Base::Network, offset, length: Field::Address.length(family), to }
}

/// Source and destination address, one after the other.
pub(super) fn source_and_destination(family: Family) -> [Expression; 2] {
    [source(family, R0), destination(family, second(family))]
}

/// The destination address twice, for a set of pairs of equal addresses.
pub(super) fn destination_twice(family: Family) -> [Expression; 2] {
    [destination(family, R0), destination(family, second(family))]
}

pub(super) fn protocol(number: u8) -> [Expression; 2] {
    let layer4 = Expression::Meta { key: MetaKey::Layer4, to: R0 };
    [layer4, Expression::Compare { from: R0, equal: true, value: vec![number] }]
}

pub(super) fn member(set: &Set, inverted: bool) -> Expression {
    Expression::Member { set: set.name, from: R0, inverted }
}

pub(super) fn accept() -> Expression {
    Expression::End(Verdict::Accept)
}

pub(super) fn refuse() -> Expression {
    Expression::End(Verdict::Goto(REFUSE.into()))
}

pub(super) fn drop() -> Expression {
    Expression::End(Verdict::Drop)
}

/// Matches if the address, loaded to [`R0`], is a loopback address: in 127.0.0.0/8, or ::1.
pub(super) fn loopback(family: Family, address: Expression) -> [Expression; 3] {
    let (mask, value) = match family {
        Family::V4 => (vec![255, 0, 0, 0], vec![127, 0, 0, 0]),
        Family::V6 => (vec![255; 16], Ipv6Addr::LOCALHOST.octets().to_vec()),
    };
    let mask = Expression::Mask { register: R0, mask };
    [address, mask, Expression::Compare { from: R0, equal: true, value }]
}

/// Matches packets in this direction of a tracked connection.
pub(super) fn direction(side: u8) -> [Expression; 2] {
    let direction = Expression::Ct { key: CtKey::Direction, to: R0 };
    [direction, Expression::Compare { from: R0, equal: true, value: vec![side] }]
}

/// Matches if the address belongs to this host; `kind` (see [`Expression::DestinationKind`]) loads the type
/// of the address.
pub(super) fn local(kind: Expression) -> [Expression; 2] {
    // RTN_LOCAL of linux/rtnetlink.h.
    [kind, Expression::Compare { from: R0, equal: true, value: 2_u32.to_ne_bytes().to_vec() }]
}

/// Gives a reply on a connection that arrived through the tunnel the mark that leads it back, through the
/// link that the connection's network uses. Connection marks of other programs are left alone.
pub(super) fn follow_back(family: Family) -> [Vec<Expression>; 2] {
    let take =
        [Expression::Ct { key: CtKey::Mark, to: R0 }, Expression::SetMeta { key: MetaKey::Mark, from: R0 }];
    [rule([&reply_to_node(), &take]), back_sealed(&of_sealed(family, true))]
}

/// Sends such replies through the encrypted link if they also match this.
pub(super) fn back_sealed(matches: &[Expression]) -> Vec<Expression> {
    let [first, second] = Kind::Unencrypted.mark_prefix();
    let [third, fourth] = Kind::Encrypted.mark_prefix();
    let take = [
        Expression::Ct { key: CtKey::Mark, to: R0 },
        Expression::Flip { register: R0, bits: vec![first ^ third, second ^ fourth, 0, 0] },
        Expression::SetMeta { key: MetaKey::Mark, from: R0 },
    ];
    rule([&reply_to_node(), matches, &take])
}

fn reply_to_node() -> Vec<Expression> {
    let [first, second] = Kind::Unencrypted.mark_prefix();
    let ours = [
        Expression::Ct { key: CtKey::Mark, to: R0 },
        Expression::Mask { register: R0, mask: vec![255, 255, 0, 0] },
        Expression::Compare { from: R0, equal: true, value: vec![first, second, 0, 0] },
    ];
    rule([&direction(REPLY), &ours])
}

/// Joins these parts to a rule.
pub(super) fn rule<const N: usize>(parts: [&[Expression]; N]) -> Vec<Expression> {
    parts.concat()
}

/// The chain that refuses packets: with a reset for TCP, with port unreachable for other protocols.
pub(crate) const REFUSE: &str = "refuse";

pub(super) fn source_nat(address: IpAddr) -> [Expression; 2] {
    [Expression::Immediate { to: R0, value: octets(address) }, Expression::Snat { address: R0 }]
}
