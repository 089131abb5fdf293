//! Talks to firewalld over D-Bus (its manual page firewalld.dbus).
//!
//! `busctl` makes the calls, because `firewall-cmd` needs half a second to start. Our links join a built-in zone:
//! one of our own would need a reload, which discards the operator's runtime rules.

use skep_model::Protocol;

use super::program::Program;
use super::{LINKS, Listing};
use crate::Result;

/// Its nft table. While it reloads there is a second one, whose name begins the same.
pub(super) const TABLE: &str = "firewalld";
const SERVICE: &str = "org.fedoraproject.FirewallD1";
const OBJECT: &str = "/org/fedoraproject/FirewallD1";
const ZONES: &str = "org.fedoraproject.FirewallD1.zone";
const POLICIES: &str = "org.fedoraproject.FirewallD1.policy";
const CONFIG_OBJECT: &str = "/org/fedoraproject/FirewallD1/config";
const CONFIG: &str = "org.fedoraproject.FirewallD1.config";
const CONFIG_ZONE: &str = "org.fedoraproject.FirewallD1.config.zone";
const PROPERTIES: &str = "org.freedesktop.DBus.Properties";
/// The zone that accepts everything.
const TRUSTED: &str = "trusted";

/// A running firewalld.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Firewalld;

impl Firewalld {
    /// The zone that our links are in, if any.
    pub(crate) fn zone_of_links(self) -> Result<Option<String>> {
        Ok(call(ZONES, "getZoneOfInterface", &[LINKS])?.pop().filter(|zone| !zone.is_empty()))
    }

    pub(super) fn trust_links(self) -> Result<()> {
        call(ZONES, "addInterface", &[TRUSTED, LINKS]).map(drop)
    }

    /// Undoes [`Self::trust_links`], unless the operator has moved the links to another zone since.
    pub(super) fn release_links(self) -> Result<()> {
        if self.zone_of_links()?.as_deref() == Some(TRUSTED) {
            call(ZONES, "removeInterface", &[TRUSTED, LINKS])?;
        }
        Ok(())
    }

    /// Whether it could not load its configuration. It then runs with the built-in zones alone.
    pub(crate) fn has_failed(self) -> Result<bool> {
        Ok(call(PROPERTIES, "Get", &[SERVICE, "state"])? == ["FAILED"])
    }

    /// This discards the operator's runtime rules.
    pub(super) fn reload(self) -> Result<()> {
        call(SERVICE, "reload", &[]).map(drop)
    }

    /// Returns to the built-in settings in the permanent configuration. Fails unless firewalld has loaded others.
    pub(super) fn reset_trusted_zone(self) -> Result<()> {
        let zone = call_object(CONFIG_OBJECT, CONFIG, "getZoneByName", &[TRUSTED])?.concat();
        call_object(&zone, CONFIG_ZONE, "loadDefaults", &[]).map(drop)
    }

    /// Whether anything lets packets from this zone out to other hosts: its target, a policy, or their being in the same zone.
    pub(crate) fn may_forward_from(self, zone: &str) -> Result<bool> {
        let settings = call(ZONES, "getZoneSettings2", &[zone])?;
        Ok(settings.windows(2).any(|pair| pair == ["target", "ACCEPT"])
            || has_policy_for(&call(POLICIES, "getActivePolicies", &[])?, zone)
            || outer_zone()? == zone)
    }

    /// What the zone of the default route says about each of these ports. Rich rules and other zones admit only some clients.
    pub(crate) fn listings(self, ports: &[(Protocol, u16)]) -> Result<Vec<Listing>> {
        let outer = outer_zone()?;
        if outer == TRUSTED {
            return Ok(vec![Listing::Allowed; ports.len()]);
        }
        let (public, active) = (ports_of_zone(&outer)?, call(ZONES, "getActiveZones", &[])?);
        let (mut restricted, mut rich_rules) = (Vec::new(), call(ZONES, "getRichRules", &[&outer])?);
        for zone in
            call(ZONES, "getZones", &[])?.iter().filter(|zone| active.contains(zone) && **zone != outer)
        {
            restricted.extend(ports_of_zone(zone)?);
            rich_rules.extend(call(ZONES, "getRichRules", &[zone])?);
        }
        for rule in &rich_rules {
            restricted.extend(ports_of_rich_rule(rule)?);
        }
        // Zones and rules for source addresses, such as those of the other nodes, may accept all ports.
        let for_some = active.iter().any(|text| text == "sources") || !rich_rules.is_empty();
        let listing = |port: &(Protocol, u16)| {
            if has_port(&public, *port) {
                Listing::Allowed
            } else if has_port(&restricted, *port) {
                Listing::Restricted
            } else {
                Listing::Unlisted { for_some }
            }
        };
        Ok(ports.iter().map(listing).collect())
    }
}

/// Whether a policy names the zone, or is for forwarded packets from any zone. A built-in one is for those from `ANY` to `HOST`.
fn has_policy_for(policies: &[String], zone: &str) -> bool {
    let forwards_from_any =
        |texts: &[String]| texts[..3] == ["ingress_zones", "ANY", "egress_zones"] && texts[3] != "HOST";
    policies.iter().any(|text| text == zone) || policies.windows(4).any(forwards_from_any)
}

/// The zone of the interface that has the default route.
fn outer_zone() -> Result<String> {
    let routes = std::fs::read_to_string("/proc/thread-self/net/route").unwrap_or_default();
    let mut routes = routes.lines().filter_map(|line| line.split_once('\t'));
    if let Some((link, _)) = routes.find(|(_, destination)| destination.starts_with("00000000"))
        && let Some(zone) = call(ZONES, "getZoneOfInterface", &[link])?.pop()
        && !zone.is_empty()
    {
        return Ok(zone);
    }
    Ok(call(SERVICE, "getDefaultZone", &[])?.concat())
}

/// Texts for [`has_port`], with the ports that a zone names by number or through a service.
fn ports_of_zone(zone: &str) -> Result<Vec<String>> {
    let mut texts = call(ZONES, "getPorts", &[zone])?;
    for service in call(ZONES, "getServices", &[zone])? {
        texts.extend(call(SERVICE, "getServiceSettings2", &[&service])?);
    }
    Ok(texts)
}

/// The same for a rule such as `rule family='ipv4' port port='80' protocol='tcp' accept`.
fn ports_of_rich_rule(rule: &str) -> Result<Vec<String>> {
    match rule.split_once(" service name='").and_then(|(_, rest)| rest.split_once('\'')) {
        Some((service, _)) => call(SERVICE, "getServiceSettings2", &[service]),
        None => Ok(rule.split('\'').skip(1).step_by(2).map(str::to_owned).collect()),
    }
}

/// Whether the texts have a port or range followed by the protocol, as in `"8000-8100" "tcp"`.
fn has_port(texts: &[String], (protocol, port): (Protocol, u16)) -> bool {
    let protocol = protocol.to_string();
    texts.iter().zip(texts.iter().skip(1)).any(|(range, next)| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let range = first.parse::<u16>().ok().zip(last.parse().ok());
        *next == protocol && range.is_some_and(|(first, last)| (first..=last).contains(&port))
    })
}

/// Calls a method that takes strings, and returns all strings of its answer. During a reload the call waits.
fn call(interface: &str, method: &str, arguments: &[&str]) -> Result<Vec<String>> {
    call_object(OBJECT, interface, method, arguments)
}

fn call_object(object: &str, interface: &str, method: &str, arguments: &[&str]) -> Result<Vec<String>> {
    let signature = "s".repeat(arguments.len());
    let mut line = vec!["--system", "--auto-start=no", "--", "call", SERVICE, object, interface, method];
    if !arguments.is_empty() {
        line.push(&signature);
        line.extend(arguments);
    }
    Ok(strings(&Program::find("busctl")?.run(&line, "")?))
}

/// The quoted strings in an answer such as `aas 1 2 "8080" "tcp"`.
fn strings(answer: &str) -> Vec<String> {
    let unescaped = answer.replace("\\\\", "").replace("\\\"", "'");
    unescaped.split('"').skip(1).step_by(2).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_and_ranges_are_found_in_an_answer() {
        let texts =
            strings(r#"a{sv} 2 "short" s "a \"web\" server" "ports" a(ss) 2 "80" "tcp" "5000-5010" "udp""#);
        assert!(has_port(&texts, (Protocol::Tcp, 80)) && has_port(&texts, (Protocol::Udp, 5010)));
        assert!(!has_port(&texts, (Protocol::Udp, 80)) && !has_port(&texts, (Protocol::Udp, 5011)));
        assert_eq!(strings("s \"\"\n"), [""]);
    }

    #[test]
    fn a_policy_counts_if_it_names_the_zone_or_forwards_from_any() {
        for (from, to, counts) in
            [("own", "ANY", true), ("ANY", "public", true), ("ANY", "HOST", false), ("dmz", "ANY", false)]
        {
            let answer =
                format!(r#"a{{sa{{sas}}}} 1 "one" 2 "ingress_zones" 1 "{from}" "egress_zones" 1 "{to}""#);
            assert_eq!(has_policy_for(&strings(&answer), "own"), counts, "{from} to {to}");
        }
    }

    #[test]
    fn the_port_of_a_rich_rule_is_found() {
        let rule =
            strings(r#"as 1 "rule source address=\"192.0.2.1\" port port=\"80\" protocol=\"tcp\" accept""#);
        assert!(has_port(&ports_of_rich_rule(&rule[0]).unwrap(), (Protocol::Tcp, 80)));
    }
}
