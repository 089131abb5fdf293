//! The filter table of iptables: what it does by default, and what it says about a port.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::Protocol;

use super::mirror::mirror;
use super::rule::Rule;
use super::{OWN, OwnRules};
use crate::firewall::Listing;

/// A chain that the kernel sends packets through.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Builtin {
    Input,
    Forward,
    Output,
}

impl Builtin {
    pub(super) const ALL: [Self; 3] = [Self::Input, Self::Forward, Self::Output];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Input => "INPUT",
            Self::Forward => "FORWARD",
            Self::Output => "OUTPUT",
        }
    }
}

/// A filter table.
#[derive(Clone, Debug, Default)]
pub(crate) struct Filter {
    /// All chains but ours, without the rules that lead to ours.
    chains: BTreeMap<String, Vec<Rule>>,
    /// The built-in chains whose policy is `DROP`.
    dropping: BTreeSet<String>,
    pub(in crate::firewall) own: OwnRules,
}

/// A rule that accepts or refuses, with the conditions of the jumps that lead to it.
struct Decision<'a> {
    rule: &'a Rule,
    accepts: bool,
    for_port: bool,
    for_some: bool,
}

impl Filter {
    /// Reads the output of `iptables-save`; none if it has no table.
    pub(super) fn parse(text: &str) -> Option<Self> {
        text.lines().find(|line| *line == "COMMIT")?;
        let mut filter = Self::default();
        for line in text.lines() {
            if let Some((name, rest)) = line.strip_prefix(':').and_then(|rest| rest.split_once(' ')) {
                if name.starts_with(OWN) {
                    filter.own.chains.entry(name.into()).or_default();
                } else if rest.starts_with("DROP") {
                    filter.dropping.insert(name.into());
                }
            } else if let Some((chain, rule)) = Rule::parse(line) {
                filter.add(chain, rule);
            }
        }
        Some(filter)
    }

    fn add(&mut self, chain: String, rule: Rule) {
        let is_hook = |builtin: &Builtin| rule.line == format!("-A {0} -j {OWN}{0}", builtin.name());
        if chain.starts_with(OWN) {
            self.own.chains.entry(chain).or_default().push(rule.line);
        } else if let Some(builtin) = Builtin::ALL.into_iter().find(is_hook) {
            let position = self.rules(&chain).len();
            self.own.hooks.push((builtin, position));
            self.own.hooks.sort_unstable();
        } else {
            self.chains.entry(chain).or_default().push(rule);
        }
    }

    /// What operators call this firewall, if that is not iptables.
    pub(crate) fn front_end(&self) -> Option<&'static str> {
        let has = |prefix: &str| self.chains.keys().any(|name| name.starts_with(prefix));
        [("ufw", "ufw"), ("DOCKER", "Docker")]
            .into_iter()
            .find(|(prefix, _)| has(prefix))
            .map(|(_, name)| name)
    }

    /// Whether the chain refuses packets that no rule singles out.
    pub(crate) fn refuses(&self, chain: Builtin) -> bool {
        self.dropping.contains(chain.name())
            || self.rules(chain.name()).iter().any(|rule| self.refuses_all(rule, &mut BTreeSet::new()))
    }

    /// Whether the chain leads to ours, or the operator has rules for our links.
    pub(crate) fn knows_our_links(&self, chain: Builtin) -> bool {
        let names_them = |rule: &Rule| rule.line.contains(" -i sk") || rule.line.contains(" -o sk");
        self.own.is_hooked(chain) || self.chains.values().flatten().any(names_them)
    }

    /// Whether the operator's rules for the host's ports would keep some client from some published port.
    pub(crate) fn restricts_ports(&self) -> bool {
        !mirror(self, &BTreeSet::new()).is_empty()
    }

    /// Whether the operator's rules forward any new connections from outside.
    pub(crate) fn forwards_something(&self) -> bool {
        let decisions = self.decisions(Builtin::Forward, &|rule| rule.applies);
        !self.refuses(Builtin::Forward) || decisions.iter().any(|decision| decision.accepts)
    }

    /// What the rules say about a port of the host.
    pub(crate) fn listing(&self, port: (Protocol, u16)) -> Listing {
        self.listing_in(Builtin::Input, port)
    }

    /// Whether some rule for incoming connections names this port.
    pub(crate) fn has_rule_for(&self, port: (Protocol, u16)) -> bool {
        self.decisions(Builtin::Input, &|rule| rule.covers(port)).iter().any(|decision| decision.for_port)
    }

    /// Whether the rules keep the host from sending to this port of any other host.
    pub(crate) fn blocks_outgoing(&self, port: (Protocol, u16)) -> bool {
        self.listing_in(Builtin::Output, port).is_closed()
    }

    fn listing_in(&self, chain: Builtin, port: (Protocol, u16)) -> Listing {
        let mut otherwise = Listing::Unlisted { for_some: false };
        for Decision { rule, accepts, for_port, for_some } in self.decisions(chain, &|rule| rule.covers(port))
        {
            match (accepts, for_some) {
                (true, false) => return Listing::Allowed,
                (true, true) if for_port => otherwise = Listing::Restricted,
                (true, true) if otherwise != Listing::Restricted => {
                    otherwise = Listing::Unlisted { for_some }
                }
                (false, false) if for_port => {
                    let is_for_nobody = otherwise == Listing::Unlisted { for_some: false };
                    return if is_for_nobody {
                        Listing::Denied(rule.line.clone())
                    } else {
                        Listing::Restricted
                    };
                }
                _ => {}
            }
        }
        if self.refuses(chain) { otherwise } else { Listing::Allowed }
    }

    pub(super) fn rules(&self, chain: &str) -> &[Rule] {
        self.chains.get(chain).map_or(&[], Vec::as_slice)
    }

    /// The rules that a rule jumps to. ufw's shortcuts to the policy, which only avoid log lines, count as none.
    pub(super) fn rules_behind(&self, rule: &Rule) -> &[Rule] {
        if rule.target.contains("-skip-to-policy-") { &[] } else { self.rules(&rule.target) }
    }

    /// The number of rules that come before the chain's default: a final refusal, and the rules that log it.
    pub(super) fn position_of_default(&self, chain: Builtin) -> usize {
        let rules = self.rules(chain.name());
        let is_default = |rule: &Rule| {
            let is_of_ufw = rule.target.starts_with("ufw") && rule.target.contains("-after-logging-");
            is_of_ufw || self.refuses_all(rule, &mut BTreeSet::new())
        };
        let before = rules.iter().take_while(|rule| !is_default(rule));
        let logs =
            before.clone().fold(0, |logs, rule| if rule.target.ends_with("LOG") { logs + 1 } else { 0 });
        before.count() - logs
    }

    fn refuses_all<'a>(&'a self, rule: &'a Rule, seen: &mut BTreeSet<&'a str>) -> bool {
        if !rule.applies || rule.is_specific() {
            return false;
        }
        let mut inner = self.rules_behind(rule).iter().take_while(|inner| inner.target != "RETURN");
        rule.is_refusal() || (seen.insert(&rule.target) && inner.any(|inner| self.refuses_all(inner, seen)))
    }

    /// The decisions of the rules that `matches` picks, in their order.
    fn decisions(&self, chain: Builtin, matches: &dyn Fn(&Rule) -> bool) -> Vec<Decision<'_>> {
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        let mut open = vec![(self.rules(chain.name()).iter(), false, false)];
        while let Some((rules, for_port, for_some)) = open.last_mut() {
            let Some(rule) = rules.find(|rule| matches(rule)) else {
                open.pop();
                continue;
            };
            let (for_port, for_some) =
                (*for_port || !rule.ports.is_empty(), *for_some || !rule.clients.is_empty());
            // A return for some clients exempts them from the refusals that follow.
            let accepts = rule.target == "ACCEPT" || (rule.target == "RETURN" && !rule.clients.is_empty());
            if accepts || rule.is_refusal() {
                found.push(Decision { rule, accepts, for_port, for_some });
            } else if rule.target == "RETURN" {
                open.pop();
            } else if seen.insert((&rule.target, for_port, for_some)) {
                open.push((self.rules_behind(rule).iter(), for_port, for_some));
            }
        }
        found
    }
}
