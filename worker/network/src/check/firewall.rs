//! Checks whether other firewalls of this host drop the containers' packets.

use skep_model::limits::PROBE_PORT;
use skep_model::{Check, Finding, Protocol, Severity};

use super::firewall_ports;
use super::firewall_ports::{BY_WHOM, INPUT, TURN_ON};
use crate::firewall::{Builtin, DetectedFirewalls, FirewallMode, Firewalld};
use crate::host::links::namesakes;
use crate::host::tunnel::Kind;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{BaseChain, names_our_links};

const FORWARD: u32 = 2;

/// Finds firewalls that drop forwarded packets and that Skep does not add its rules to.
pub(super) fn forwarding(survey: &DetectedFirewalls, mode: FirewallMode) -> Vec<Finding> {
    let mut found: Vec<_> =
        survey.unknown_chains().filter(|chain| blocks(chain, FORWARD)).map(of_nftables).collect();
    for (backend, filter) in &survey.filters {
        match filter {
            Ok(filter)
                if mode == FirewallMode::Off
                    && filter.refuses(Builtin::Forward)
                    && !filter.knows_our_links(Builtin::Forward) =>
            {
                let name = filter
                    .front_end()
                    .map_or_else(|| backend.to_string(), |name| format!("{name} ({backend})"));
                let own_way = format!(
                    "{backend} -A FORWARD -i sk+ -j ACCEPT && {backend} -A FORWARD -o sk+ -j ACCEPT (opens all published ports)"
                );
                found.push(turned_off(&name, &own_way));
            }
            // The rules of iptables-nft are judged above, as nft chains.
            Err(error) if !survey.chains.iter().any(|chain| backend.has(chain)) => {
                let failed = format!("the rules of {backend} cannot be read; they may block containers");
                found.push(
                    Finding::warning(Check::Firewall, failed)
                        .cause(error.to_string())
                        .fix("install the package iptables"),
                );
            }
            _ => {}
        }
    }
    found.extend(survey.firewalld.and_then(|firewalld| of_firewalld(firewalld, mode)));
    if mode != FirewallMode::Off && (survey.firewalld.is_some() || !survey.filters.is_empty()) {
        let others = NetlinkSocket::route().and_then(|mut socket| namesakes(&mut socket));
        found.extend(others.iter().flatten().map(|name| of_namesake(name)));
    }
    found
}

fn of_firewalld(firewalld: Firewalld, mode: FirewallMode) -> Option<Finding> {
    let zone = match firewalld.zone_of_links() {
        Ok(zone) => zone,
        Err(error) => {
            return Some(
                Finding::warning(Check::Firewall, "firewalld does not answer; it may block containers")
                    .cause(error.to_string())
                    .fix(format!("check \"systemctl status firewalld\", or run: {TRUST}")),
            );
        }
    };
    let blocks_containers = zone.is_none() && mode == FirewallMode::Off;
    match zone {
        // In that state, it refuses the commands that the other findings advise.
        _ if firewalld.has_failed().unwrap_or(false) => Some(failed_firewalld(blocks_containers)),
        _ if blocks_containers => Some(turned_off("firewalld", TRUST)),
        Some(zone) if !firewalld.may_forward_from(&zone).unwrap_or(true) => Some(
            Finding::warning(Check::Firewall, format!("firewalld's zone {zone} may keep containers from reaching other hosts"))
                .cause("it has their interfaces (sk+), but its target is not ACCEPT, and no policy names it")
                .fix("add a policy for that zone, or run: firewall-cmd --permanent --zone=trusted --change-interface=sk+ && firewall-cmd --reload"),
        ),
        _ => None,
    }
}

fn failed_firewalld(blocks_containers: bool) -> Finding {
    let finding = if blocks_containers {
        Finding::fault(
            Check::Firewall,
            "firewalld runs without your settings, and blocks the containers' traffic",
        )
    } else {
        Finding::warning(Check::Firewall, "firewalld runs without your settings")
    };
    finding.cause("it could not load its configuration, and uses its built-in zones").fix(
        "correct what \"firewall-offline-cmd --check-config\" reports, and run \"firewall-cmd --reload\"",
    )
}

fn of_namesake(name: &str) -> Finding {
    Finding::warning(Check::Firewall, format!("the firewall treats the interface {name} as a container's"))
        .cause("Skep's rules let through the traffic of all interfaces whose names begin with \"sk\"")
        .fix("rename the interface, or set \"firewall\" to \"off\" in /etc/skep/daemon.json and write your own rules")
}

const TRUST: &str = "firewall-cmd --permanent --zone=trusted --add-interface=sk+ && firewall-cmd --reload";

/// Finds firewalls that keep other nodes from these ports. Of a chain of nftables we only know that it may.
pub(super) fn input(survey: &DetectedFirewalls, ports: &[(Protocol, u16)]) -> Vec<Finding> {
    firewall_ports::of_node(survey, ports).into_iter().chain(unknown_input(survey, ports)).collect()
}

/// Finds out why the host receives no packets at the tunnel's port.
pub(super) fn tunnel(survey: &DetectedFirewalls, port: u16) -> Vec<Finding> {
    let ports = [(Protocol::Udp, port)];
    let closed = firewall_ports::of_node(survey, &ports).into_iter();
    closed
        .map(|finding| Finding { severity: Severity::Fault, ..finding })
        .chain(unknown_input(survey, &ports))
        .collect()
}

fn unknown_input(survey: &DetectedFirewalls, ports: &[(Protocol, u16)]) -> Vec<Finding> {
    let rules: String =
        ports.iter().map(|(protocol, port)| format!("'{protocol} dport {port} accept', ")).collect();
    let link = Kind::Unencrypted.name();
    let judge = |BaseChain { family, table, name, .. }: &BaseChain| {
        Finding::warning(Check::Firewall, format!("the nftables chain {family} {table} {name} may block other nodes"))
            .cause("its policy is drop")
            .fix(format!("make sure that it has {rules}and for the probes inside the tunnel 'iifname {link} udp dport {PROBE_PORT} accept'"))
    };
    // Nodes reach each other by IPv4.
    survey
        .unknown_chains()
        .filter(|chain| chain.hook == INPUT && chain.drops && chain.family != "ip6")
        .map(judge)
        .collect()
}

/// The finding for rules that could not be added or removed.
pub(crate) fn judge_firewall_failure(error: String) -> Finding {
    Finding::fault(Check::Firewall, "the rules for containers cannot be updated in the host's firewall")
        .cause(error)
        .fix("check that the firewall's own commands work; the daemon keeps trying")
}

fn blocks(chain: &BaseChain, hook: u32) -> bool {
    let has_exception =
        || NetlinkSocket::netfilter().and_then(|mut socket| names_our_links(&mut socket, chain));
    chain.hook == hook && chain.drops && !has_exception().unwrap_or(false)
}

fn of_nftables(BaseChain { family, table, name, .. }: &BaseChain) -> Finding {
    Finding::fault(Check::Firewall, format!("the nftables chain {family} {table} {name} blocks the containers' traffic"))
        .cause("its policy is drop and it has no rule for Skep's interfaces; Skep adds rules only through iptables and firewalld")
        .fix(r#"add 'iifname "sk*" accept' and 'oifname "sk*" accept' to that chain, in /etc/nftables.conf too; Skep's own rules keep unpublished ports closed"#)
}

fn turned_off(firewall: &str, own_way: &str) -> Finding {
    Finding::fault(Check::Firewall, format!("{firewall} blocks the containers' traffic"))
        .cause(format!("the daemon's setting \"firewall\" is off, {BY_WHOM}"))
        .fix(format!("{TURN_ON}, or add the rules yourself: {own_way}"))
}
