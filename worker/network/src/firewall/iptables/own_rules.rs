//! Our part of a filter table.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::limits::PROBE_PORT;

use super::OWN;
use super::filter::{Builtin, Filter};
use super::mirror::{PORTS, mirror};
use crate::firewall::{FirewallMode, LINKS};
use crate::host::tunnel::Kind;
use crate::kernel::family::Family;

/// Our chains in a filter table, and the jumps to them: either present or wanted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::firewall) struct OwnRules {
    /// The lines of each chain's rules.
    pub(super) chains: BTreeMap<String, Vec<String>>,
    /// The built-in chains that jump to ours, each with the number of other rules before the jump. Sorted.
    pub(super) hooks: Vec<(Builtin, usize)>,
}

impl OwnRules {
    /// What our links need in this table. `limited` holds the ports that any table limits.
    pub(in crate::firewall) fn wanted(
        filter: &Filter,
        family: Family,
        mode: FirewallMode,
        limited: &BTreeSet<String>,
    ) -> Self {
        let mut wanted = Self::default();
        if mode == FirewallMode::Off {
            return wanted;
        }
        let ports = if mode == FirewallMode::Open { mirror(filter, limited) } else { BTreeMap::new() };
        let has_ports = !ports.is_empty();
        ports.into_iter().for_each(|(name, rules)| wanted.add(name, &rules));
        for chain in Builtin::ALL {
            // A jump stays once it is there: during a reload, ufw accepts everything for a moment.
            if filter.refuses(chain)
                || filter.own.is_hooked(chain)
                || (chain == Builtin::Forward && has_ports)
            {
                wanted.add(format!("{OWN}{}", chain.name()), &rules(chain, family, mode, has_ports));
                wanted.hooks.push((chain, filter.position_of_default(chain)));
            }
        }
        wanted
    }

    /// The input for `iptables-restore --noflush` that replaces `present` with these.
    pub(in crate::firewall) fn replacing(&self, present: &Self) -> String {
        // Naming a chain creates or empties it.
        let names: BTreeSet<&String> = self.chains.keys().chain(present.chains.keys()).collect();
        let mut lines: Vec<String> = names.iter().map(|name| format!(":{name} - [0:0]")).collect();
        if self.hooks != present.hooks {
            lines.extend(present.hooks.iter().map(|(chain, _)| format!("-D {0} -j {OWN}{0}", chain.name())));
            let insert = |(chain, before): &(Builtin, usize)| {
                format!("-I {0} {1} -j {OWN}{0}", chain.name(), before + 1)
            };
            lines.extend(self.hooks.iter().map(insert));
        }
        lines.extend(self.chains.values().flatten().cloned());
        let unwanted = present.chains.keys().filter(|name| !self.chains.contains_key(*name));
        lines.extend(unwanted.map(|name| format!("-X {name}")));
        lines.iter().map(|line| format!("{line}\n")).collect()
    }

    /// Whether both have the same jumps and chains, with as many rules in each.
    pub(in crate::firewall) fn has_shape_of(&self, other: &Self) -> bool {
        let sizes = |own: &Self| {
            own.chains.iter().map(|(name, rules)| (name.clone(), rules.len())).collect::<Vec<_>>()
        };
        self.hooks == other.hooks && sizes(self) == sizes(other)
    }

    pub(super) fn is_hooked(&self, chain: Builtin) -> bool {
        self.hooks.iter().any(|(hooked, _)| *hooked == chain)
    }

    fn add(&mut self, chain: String, rules: &[String]) {
        let lines = rules.iter().map(|rule| format!("-A {chain} {rule}")).collect();
        self.chains.insert(chain, lines);
    }
}

/// The rules of our chain behind a built-in one.
fn rules(chain: Builtin, family: Family, mode: FirewallMode, has_ports: bool) -> Vec<String> {
    const REPLIES: &str = "-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT";
    let published = format!("-o {LINKS} -m conntrack --ctstate DNAT");
    let tunnel = Kind::Unencrypted.name();
    let all = match chain {
        // Containers get no access to the host's own ports.
        Builtin::Input => vec![
            (true, format!("-i {LINKS} {REPLIES}")),
            (family == Family::V4, format!("-i {tunnel} -p udp -m udp --dport {PROBE_PORT} -j ACCEPT")),
        ],
        Builtin::Forward => vec![
            (true, format!("-i {LINKS} -j ACCEPT")),
            (true, format!("-o {LINKS} {REPLIES}")),
            (has_ports, format!("{published} -j {PORTS}")),
            (mode == FirewallMode::Open, format!("{published} -j ACCEPT")),
        ],
        Builtin::Output => vec![(true, format!("-o {LINKS} -j ACCEPT"))],
    };
    all.into_iter().filter_map(|(needed, rule)| needed.then_some(rule)).collect()
}
