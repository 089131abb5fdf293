//! Compares ports that Skep uses with those that the host's firewall lists.

use skep_model::protocol::WEB_PORTS;
use skep_model::{Check, Finding, Protocol};

use crate::firewall::{Builtin, DetectedFirewalls, Filter, FirewallMode, Listing};
use crate::kernel::family::Family;

/// `NF_INET_LOCAL_IN` and `NF_INET_FORWARD` of linux/netfilter.h.
pub(super) const INPUT: u32 = 1;
/// How to let Skep add its rules.
pub(super) const TURN_ON: &str =
    r#"set "firewall": "open" in the daemon's configuration (/etc/skep/daemon.json) and restart it"#;
/// Why the setting may not be `open`.
pub(super) const BY_WHOM: &str = "as configured, or as an upgrade has chosen so that no port opens";

type Port = (Protocol, u16);

/// What one firewall says about some ports.
struct FirewallPorts<'a> {
    /// `ufw`, `firewalld`, or the program of iptables.
    firewall: String,
    /// None for firewalld, which forwards connections to published ports before it looks at zones.
    filter: Option<&'a Filter>,
    ports: Vec<(Port, Listing)>,
}

/// Stands for the addresses that a rule is for, in the commands that we suggest.
const NODES: &str = "NODES";
const CLIENTS: &str = "CLIENTS";

/// Finds ports that other nodes need and that a firewall keeps closed to all.
pub(super) fn of_node(survey: &DetectedFirewalls, ports: &[Port]) -> Vec<Finding> {
    let judge = |listed: FirewallPorts<'_>| {
        let ports = listed.pick(Listing::is_closed)?;
        let failed =
            format!("other nodes cannot reach this host: {} blocks {}", listed.firewall, names(&ports));
        let fix = format!(
            "with the nodes' subnet in place of {NODES}, run: {}",
            listed.allowing(&ports, Some(NODES))
        );
        let cause = "no rule allows this; a swarm of one node does not need it";
        Some(Finding::warning(Check::Firewall, failed).cause(cause).fix(fix))
    };
    listings(survey, ports).filter_map(judge).chain(outgoing(survey, ports)).collect()
}

/// Finds ports of routes that a firewall keeps closed to visitors. A rule that admits only some of them is the operator's choice.
pub(super) fn of_routes(survey: &DetectedFirewalls) -> Vec<Finding> {
    let judge = |listed: FirewallPorts<'_>| {
        let ports =
            listed.pick(|listing| matches!(listing, Listing::Denied(_) | Listing::Unlisted { .. }))?;
        let failed = format!(
            "visitors cannot reach the routes on this host: {} blocks {}",
            listed.firewall,
            names(&ports)
        );
        let fix = format!("if your DNS records name this host, run there: {}", listed.allowing(&ports, None));
        Some(Finding::warning(Check::Firewall, failed).cause("no rule of its firewall lets them in").fix(fix))
    };
    listings(survey, &WEB_PORTS.map(|port| (Protocol::Tcp, port))).filter_map(judge).collect()
}

/// Finds firewalls that may keep users and pipelines from the managers' port.
pub(super) fn of_clients(survey: &DetectedFirewalls, port: u16) -> Vec<Finding> {
    let judge = |listed: FirewallPorts<'_>| {
        let ports = listed.pick(|listing| *listing != Listing::Allowed)?;
        let whom = if listed.pick(Listing::is_closed).is_some() { "nobody" } else { "only some addresses" };
        let failed = format!("{} lets {whom} reach port {}", listed.firewall, names(&ports));
        let fix = listed.allowing(&ports, Some(CLIENTS));
        Some(Finding::warning(Check::Firewall, failed).cause("the port is not public by default").fix(fix))
    };
    listings(survey, &[(Protocol::Tcp, port)]).filter_map(judge).collect()
}

/// Whether only the default of a firewall closes the port. To open it then widens no rule of the operator, in IPv4 or IPv6.
pub(super) fn is_closed_by_default(survey: &DetectedFirewalls, port: Port) -> bool {
    let mut filters = survey.filters.iter().filter_map(|(_, filter)| filter.as_ref().ok());
    let is_unlisted = |listing: &Listing| matches!(listing, Listing::Unlisted { .. });
    !filters.any(|filter| filter.has_rule_for(port))
        && listings(survey, &[port]).any(|listed| listed.pick(is_unlisted).is_some())
}

/// Whether a rule of the operator keeps clients from this port. firewalld's zones apply to routes, but not to published ports.
pub(super) fn is_restricted(survey: &DetectedFirewalls, port: Port) -> bool {
    let keeps_clients_out = |listing: &Listing| matches!(listing, Listing::Restricted | Listing::Denied(_));
    let is_of_routes = port.0 == Protocol::Tcp && WEB_PORTS.contains(&port.1);
    listings(survey, &[port])
        .any(|listed| (listed.filter.is_some() || is_of_routes) && listed.pick(keeps_clients_out).is_some())
}

/// Finds ports of other nodes that a firewall keeps this host from sending to.
fn outgoing(survey: &DetectedFirewalls, ports: &[Port]) -> Vec<Finding> {
    let filters = survey.filters.iter().filter(|(backend, _)| backend.family == Family::V4);
    let judged = filters.filter_map(|(backend, filter)| {
        let filter = filter.as_ref().ok()?;
        let blocked: Vec<Port> = ports.iter().copied().filter(|port| filter.blocks_outgoing(*port)).collect();
        let is_ufw = filter.front_end() == Some("ufw");
        let command = |(protocol, port): &Port| match is_ufw {
            true => format!("ufw allow out to {NODES} port {port} proto {protocol}"),
            false => format!("{backend} -I OUTPUT -d {NODES} -p {protocol} --dport {port} -j ACCEPT"),
        };
        let commands = blocked.iter().map(command).collect::<Vec<_>>().join(" && ");
        let firewall = if is_ufw { "ufw".into() } else { backend.to_string() };
        let failed =
            format!("this host cannot reach other nodes: {firewall} blocks outgoing {}", names(&blocked));
        let finding = Finding::warning(Check::Firewall, failed)
            .cause("no rule for outgoing traffic allows this")
            .fix(format!("with the nodes' subnet in place of {NODES}, run: {commands}"));
        (!blocked.is_empty()).then_some(finding)
    });
    judged.collect()
}

/// Finds published ports that a firewall keeps closed, and those that are open although it does not list them.
pub(super) fn published(survey: &DetectedFirewalls, ports: &[Port], mode: FirewallMode) -> Vec<Finding> {
    let has_bans = survey.chains.iter().any(|chain| chain.table == "f2b-table" && chain.hook == INPUT);
    let bans = has_bans.then(|| {
        Finding::warning(Check::Firewall, "fail2ban's bans do not apply to published ports")
            .cause("its nftables chain only sees packets to the host itself")
            .fix(
                "set \"chain_hook = prerouting\" and \"chain_priority = -150\" under [Init] in \
                 /etc/fail2ban/action.d/nftables-common.local, and restart fail2ban",
            )
    });
    listings(survey, ports).flat_map(|listed| listed.judge_published(mode)).chain(bans).collect()
}

fn listings<'a>(survey: &'a DetectedFirewalls, ports: &[Port]) -> impl Iterator<Item = FirewallPorts<'a>> {
    let filters = survey.filters.iter().filter(|(backend, _)| backend.family == Family::V4);
    let of_iptables = filters.filter_map(|(backend, filter)| {
        let filter = filter.as_ref().ok()?;
        let firewall = if filter.front_end() == Some("ufw") { "ufw".into() } else { backend.to_string() };
        let ports = ports.iter().map(|port| (*port, filter.listing(*port))).collect();
        Some(FirewallPorts { firewall, filter: Some(filter), ports })
    });
    let of_firewalld =
        survey.firewalld.and_then(|firewalld| firewalld.listings(ports).ok()).map(|listings| FirewallPorts {
            firewall: "firewalld".into(),
            filter: None,
            ports: ports.iter().copied().zip(listings).collect(),
        });
    of_iptables.chain(of_firewalld)
}

impl FirewallPorts<'_> {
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
                let unlisted =
                    self.pick(|listing| matches!(listing, Listing::Unlisted { .. })).map(|ports| {
                        let limiting = self.allowing(&ports, Some(CLIENTS));
                        self.open(&ports, &format!("to let only some clients in: {limiting}"))
                    });
                denied.chain(unlisted).collect()
            }
            Some(filter) if filter.refuses(Builtin::Forward) => {
                let blocked = self.pick(|_| !filter.forwards_something()).map(|ports| {
                    Finding::fault(
                        Check::Firewall,
                        format!("{firewall} blocks published ports: {}", names(&ports)),
                    )
                    .cause(format!("the daemon's setting \"firewall\" is {mode}, {BY_WHOM}"))
                    .fix(format!("{TURN_ON}, or allow forwarding to the containers yourself"))
                });
                blocked.into_iter().collect()
            }
            _ => {
                let advice = "to keep a port private, publish it on 127.0.0.1 or a private address";
                let unlisted = self.pick(|listing| *listing != Listing::Allowed);
                unlisted.map(|ports| self.open(&ports, advice)).into_iter().collect()
            }
        }
    }

    fn open(&self, ports: &[Port], advice: &str) -> Finding {
        let failed = format!(
            "publishing opens ports to everyone that {} does not list: {}",
            self.firewall,
            names(ports)
        );
        Finding::warning(Check::Firewall, failed)
            .cause("the firewall's default policy does not apply to published ports")
            .fix(format!("{advice}; if they are meant to be public: {}", self.allowing(ports, None)))
    }

    /// The ports with such a listing; none if there are none.
    fn pick(&self, wanted: impl Fn(&Listing) -> bool) -> Option<Vec<Port>> {
        let ports = self.ports.iter().filter(|(_, listing)| wanted(listing)).map(|(port, _)| *port);
        Some(ports.collect::<Vec<_>>()).filter(|ports| !ports.is_empty())
    }

    /// The commands that allow these ports, for everyone or only from these addresses.
    fn allowing(&self, ports: &[Port], from: Option<&str>) -> String {
        let command = |(protocol, port): &Port| match (self.firewall.as_str(), from) {
            ("ufw", None) => format!("ufw allow {port}/{protocol}"),
            ("ufw", Some(from)) => format!("ufw allow from {from} to any port {port} proto {protocol}"),
            ("firewalld", None) => format!("firewall-cmd --permanent --add-port={port}/{protocol}"),
            ("firewalld", Some(from)) => format!(
                "firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address={from} port port={port} \
                 protocol={protocol} accept'"
            ),
            (program, from) => {
                let source = from.map(|from| format!("-s {from} ")).unwrap_or_default();
                format!("{program} -I INPUT {source}-p {protocol} --dport {port} -j ACCEPT")
            }
        };
        let reload = self.filter.is_none().then(|| "firewall-cmd --reload".to_owned());
        ports.iter().map(command).chain(reload).collect::<Vec<_>>().join(" && ")
    }
}

fn names(ports: &[Port]) -> String {
    ports.iter().map(|(protocol, port)| format!("{port}/{protocol}")).collect::<Vec<_>>().join(", ")
}
