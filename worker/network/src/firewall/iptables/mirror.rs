//! Applies the operator's rules for the host's ports to published ports.
//!
//! `ufw deny from ADDRESS`, `ufw deny 8080` and the bans of fail2ban are rules of the chain INPUT. Connections to
//! published ports are forwarded and never pass that chain. So its rules are copied to chains of ours, where they
//! match the port and address that the client asked for. The default, which refuses all other ports, is not copied.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::filter::{Builtin, Filter};
use super::rule::Rule;

/// The copy of INPUT.
pub(super) const PORTS: &str = "SKEP-PORTS";

/// The chains that published ports must pass, by name; none if they would refuse nothing. `limited` holds the
/// [`limited_ports`] of all tables.
pub(super) fn mirror(filter: &Filter, limited: &BTreeSet<String>) -> BTreeMap<String, Vec<String>> {
    let (mut mirror, mut rules) = Mirror::of(filter);
    if filter.refuses(Builtin::Input) {
        // "Allow this port from there" means "and from nowhere else", also in the other address family.
        let ports: Vec<_> = mirror.limited.union(limited).map(|port| format!("{port}-j DROP")).collect();
        mirror.refuses |= !ports.is_empty();
        rules.extend(ports);
    }
    mirror.chains.insert(PORTS.into(), rules);
    if mirror.refuses { mirror.chains } else { BTreeMap::new() }
}

/// The matches for the ports that a rule denies, or allows only for some clients.
pub(in crate::firewall) fn limited_ports(filter: &Filter) -> BTreeSet<String> {
    Mirror::of(filter).0.limited
}

struct Mirror<'a> {
    filter: &'a Filter,
    chains: BTreeMap<String, Vec<String>>,
    /// The name of each chain's copy, by whether the jump to it was specific; none if the copy is empty.
    copies: BTreeMap<(&'a str, bool), Option<String>>,
    limited: BTreeSet<String>,
    refuses: bool,
}

impl<'a> Mirror<'a> {
    /// Also returns the rules for the copy of INPUT.
    fn of(filter: &'a Filter) -> (Self, Vec<String>) {
        let (chains, copies, limited) = Default::default();
        let mut mirror = Self { filter, chains, copies, limited, refuses: false };
        let rules = mirror.copy(filter.rules(Builtin::Input.name()), false);
        (mirror, rules)
    }

    /// `specific` if only some ports or clients reach these rules.
    fn copy(&mut self, rules: &'a [Rule], specific: bool) -> Vec<String> {
        let mut copied = Vec::new();
        for rule in rules.iter().filter(|rule| rule.applies) {
            let Some(target) = self.target(rule, specific || rule.is_specific()) else { continue };
            let clients: String = rule.clients.iter().map(|client| format!("{client} ")).collect();
            let verb = if rule.is_goto { "-g" } else { "-j" };
            for port in port_matches(rule) {
                copied.push(format!("{port}{clients}{verb} {target}"));
                let limits = if rule.clients.is_empty() { rule.is_refusal() } else { self.accepts(rule) };
                if limits && !rule.ports.is_empty() {
                    self.limited.insert(port);
                }
            }
        }
        copied
    }

    /// Whether the rule accepts, by itself or as `ufw limit` does.
    fn accepts(&self, rule: &Rule) -> bool {
        let accepts_all = |inner: &Rule| inner.applies && !inner.is_specific() && inner.target == "ACCEPT";
        rule.target == "ACCEPT" || self.filter.rules_behind(rule).iter().any(accepts_all)
    }

    /// The target of the rule's copy; none if it needs no copy.
    fn target(&mut self, rule: &'a Rule, specific: bool) -> Option<String> {
        if rule.is_refusal() {
            self.refuses |= specific;
            return specific.then(|| rule.target.clone());
        }
        if rule.target == "ACCEPT" || rule.target == "RETURN" {
            return Some(rule.target.clone());
        }
        let key = (rule.target.as_str(), specific);
        if let Some(known) = self.copies.get(&key) {
            return known.clone();
        }
        self.copies.insert(key, None);
        let rules = self.copy(self.filter.rules_behind(rule), specific);
        let name = (!rules.is_empty()).then(|| format!("{PORTS}-{}", self.chains.len() + 1))?;
        self.chains.insert(name.clone(), rules);
        self.copies.insert(key, Some(name.clone()));
        Some(name)
    }
}

/// One match for each of the rule's port ranges, or one for its protocol alone. Each ends with a space, or is empty.
fn port_matches(rule: &Rule) -> Vec<String> {
    let protocol = rule.protocol.map(|protocol| format!("-p {protocol} ")).unwrap_or_default();
    let of_range = |range: &RangeInclusive<u16>| {
        let last = if range.start() == range.end() { String::new() } else { format!(":{}", range.end()) };
        format!("{protocol}-m conntrack --ctorigdstport {}{last} ", range.start())
    };
    if rule.ports.is_empty() { vec![protocol] } else { rule.ports.iter().map(of_range).collect() }
}
