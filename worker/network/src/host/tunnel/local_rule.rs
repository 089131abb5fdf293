//! The routing rule for packets to the host itself, which the kernel puts before all others.
//!
//! A node may use another node's published port and be balanced to a task of its own. The replies then have
//! one of its own addresses as destination, but must go back through the other node, where the translation
//! was made. In IPv4 the other node knows the client's node and shows its own address instead
//! (`ruleset/tunnel.rs`). The IPv6 addresses of nodes are not known and may change. So the gate is placed
//! before the kernel's rule, which is created again after it with the same priority: rules with equal
//! priority keep the order in which they were created.
//!
//! Without this rule the host has no IPv6 at all, not even ::1.

use super::entries::{LOCAL, is_gate, is_local_rule, list_rules, number};
use super::entry::{CREATE_RULE, OF_KERNEL, RULE_PRIORITY, RULE_PROTOCOL, RULE_TABLE, TO_TABLE};
use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, rtm};

/// What is wrong with the host's rule, if anything.
pub(crate) fn local_rule_fault(socket: &mut NetlinkSocket) -> Result<Option<&'static str>> {
    let rules = ipv6_rules(socket)?;
    // For VRFs, operators move the rule to a later place.
    let is_missing =
        !rules.is_empty() && !rules.iter().any(|body| number(body, RULE_TABLE) == Some(LOCAL.into()));
    Ok(is_missing.then_some("the IPv6 routing rule for the table local is missing"))
}

/// Creates the rule if it is missing. One that an earlier version made without a protocol is replaced, before
/// systemd-networkd deletes it.
pub(crate) fn restore_local_rule(socket: &mut NetlinkSocket) -> Result<()> {
    if local_rule_fault(socket)?.is_some() {
        return socket.all(&[creation()], &[]);
    }
    let has_no_protocol =
        |body: &[u8]| first_attribute(body.get(12..).unwrap_or_default(), RULE_PROTOCOL) == Some(&[0]);
    let rules = ipv6_rules(socket)?;
    if rules.iter().find(|body| is_local_rule(body)).is_some_and(|body| has_no_protocol(body)) {
        replace(socket)?;
    }
    Ok(())
}

/// Moves the rule after our gates.
pub(super) fn put_behind_gates(socket: &mut NetlinkSocket) -> Result<()> {
    let rules = ipv6_rules(socket)?;
    let local = rules.iter().position(|body| is_local_rule(body));
    let gate = rules.iter().rposition(|body| is_gate(body));
    if local.zip(gate).is_none_or(|(local, gate)| gate < local) { Ok(()) } else { replace(socket) }
}

/// A kernel without IPv6 rules answers with those of all families.
fn ipv6_rules(socket: &mut NetlinkSocket) -> Result<Vec<Vec<u8>>> {
    let mut rules = list_rules(socket, Family::V6)?;
    rules.retain(|body| body.first() == Some(&Family::V6.number()));
    Ok(rules)
}

/// Creates a second rule before it removes the first one, so that there is always one.
fn replace(socket: &mut NetlinkSocket) -> Result<()> {
    socket.all(
        &[creation(), message(rtm::DELETE_RULE, 0, "remove the first rule for packets to this host")],
        &[],
    )
}

fn creation() -> Message {
    let (kind, flags) = CREATE_RULE;
    let mut message = message(kind, flags, "make a rule for packets to this host");
    message.bytes(RULE_PROTOCOL, &[OF_KERNEL]);
    message
}

fn message(kind: u16, flags: u16, action: &str) -> Message {
    let header = [Family::V6.number(), 0, 0, 0, LOCAL, 0, 0, TO_TABLE, 0, 0, 0, 0];
    let mut message = Message::new(kind, flags, &header, action);
    message.ne32(RULE_PRIORITY, 0).ne32(RULE_TABLE, LOCAL.into());
    message
}
