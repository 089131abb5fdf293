//! Compares ports that Skep uses with those that the host's firewall lists.

use skep_model::{Check, Finding, Protocol};

use super::firewall::TURN_ON;
use crate::family::Family;
use crate::firewall::{Builtin, Filter, FirewallMode, Listing, Survey};

type Port = (Protocol, u16);

/// What one firewall says about some ports.
struct Listed<'a> {
    /// `ufw`, `firewalld`, or the program of iptables.
    firewall: String,
    /// None for firewalld, which forwards connections to published ports before it looks at zones.
    filter: Option<&'a Filter>,
    ports: Vec<(Port, Listing)>,
}

/// Finds ports that other nodes need and that a firewall keeps closed to all.
pub(super) fn of_node(survey: &Survey, ports: &[Port]) -> Vec<Finding> {
    let is_closed =
        |listing: &Listing| matches!(listing, Listing::Denied(_) | Listing::Unlisted { for_some: false });
    let judge = |listed: Listed<'_>| {
        let (names, commands) = listed.pick(is_closed)?;
        let failed = format!("other nodes cannot reach this host: {} blocks {names}", listed.firewall);
        let fix =
            format!("for more than one node, allow this, best only from the nodes' addresses: {commands}");
        Some(Finding::warning(Check::Firewall, failed).cause("no rule allows it").fix(fix))
    };
    listings(survey, ports).filter_map(judge).collect()
}

/// Finds published ports that a firewall keeps closed, and those that are open although it does not list them.
pub(super) fn published(survey: &Survey, ports: &[Port], mode: FirewallMode) -> Vec<Finding> {
    listings(survey, ports).flat_map(|listed| listed.judge_published(mode)).collect()
}

fn listings<'a>(survey: &'a Survey, ports: &[Port]) -> impl Iterator<Item = Listed<'a>> {
    let filters = survey.filters.iter().filter(|(backend, _)| backend.family == Family::V4);
    let of_iptables = filters.filter_map(|(backend, filter)| {
        let filter = filter.as_ref().ok()?;
        let firewall = if filter.front_end() == Some("ufw") { "ufw".into() } else { backend.to_string() };
        let ports = ports.iter().map(|port| (*port, filter.listing(*port))).collect();
        Some(Listed { firewall, filter: Some(filter), ports })
    });
    let of_firewalld =
        survey.firewalld.and_then(|firewalld| firewalld.listings(ports).ok()).map(|listings| Listed {
            firewall: "firewalld".into(),
            filter: None,
            ports: ports.iter().copied().zip(listings).collect(),
        });
    of_iptables.chain(of_firewalld)
}

impl Listed<'_> {
    fn judge_published(&self, mode: FirewallMode) -> Vec<Finding> {
        let firewall = &self.firewall;
        match self.filter {
            Some(_) if mode == FirewallMode::Open => {
                let denied = self.ports.iter().filter_map(|((protocol, port), listing)| {
                    let Listing::Denied(rule) = listing else { return None };
                    let failed = format!("published port {port}/{protocol} is closed: {firewall} denies it");
                    let fix = "delete that rule if other hosts should reach the port";
                    Some(
                        Finding::warning(Check::Firewall, failed)
                            .cause(format!("the rule \"{rule}\""))
                            .fix(fix),
                    )
                });
                let advice = "to limit it, allow it only from some addresses, or deny it";
                denied
                    .chain(self.open(|listing| matches!(listing, Listing::Unlisted { .. }), advice))
                    .collect()
            }
            Some(filter) if filter.refuses(Builtin::Forward) => {
                let blocked = self.pick(|_| !filter.forwards_something()).map(|(names, _)| {
                    Finding::fault(Check::Firewall, format!("other hosts cannot reach published port {names}: {firewall} does not forward it"))
                        .cause(format!("the daemon's setting \"firewall\" is {mode}; an upgrade chooses that so as not to open ports that were closed"))
                        .fix(format!("{TURN_ON}, or allow forwarding to the containers yourself"))
                });
                blocked.into_iter().collect()
            }
            _ => {
                let advice = "to keep it private, publish it only on 127.0.0.1 or a private address";
                self.open(|listing| *listing != Listing::Allowed, advice).into_iter().collect()
            }
        }
    }

    fn open(&self, is_unlisted: impl Fn(&Listing) -> bool, advice: &str) -> Option<Finding> {
        let (names, commands) = self.pick(is_unlisted)?;
        let failed = format!(
            "published port {names} is open to everyone, although {} does not list it",
            self.firewall
        );
        let finding = Finding::warning(Check::Firewall, failed).cause("publishing a port opens it");
        Some(finding.fix(format!("{advice}; if it is meant to be public: {commands}")))
    }

    /// The names of the ports with such a listing, and the commands that allow them; none if there are none.
    fn pick(&self, wanted: impl Fn(&Listing) -> bool) -> Option<(String, String)> {
        let ports = self.ports.iter().filter(|(_, listing)| wanted(listing)).map(|(port, _)| *port);
        let names: Vec<_> = ports.clone().map(|(protocol, port)| format!("{port}/{protocol}")).collect();
        let command = |(protocol, port): Port| match self.firewall.as_str() {
            "ufw" => format!("ufw allow {port}/{protocol}"),
            "firewalld" => format!("firewall-cmd --permanent --add-port={port}/{protocol}"),
            program => format!("{program} -I INPUT -p {protocol} --dport {port} -j ACCEPT"),
        };
        let reload = self.filter.is_none().then(|| "firewall-cmd --reload".to_owned());
        let commands: Vec<_> = ports.map(command).chain(reload).collect();
        (!names.is_empty()).then(|| (names.join(", "), commands.join(" && ")))
    }
}
