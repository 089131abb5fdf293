//! Every node serves the published ports and the routes. So a new host would open a port that the others' firewalls restrict.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use skep_client::Failure;
use skep_model::protocol::WEB_PORTS;
use skep_rest::Service;

use super::plan::{HostPlan, Plan};
use super::target::Target;
use super::trials::staged;
use crate::hosts::{Host, Lines, refuse, scripts};

/// Refuses the new hosts that lack a restriction which all nodes have.
pub(super) async fn check(plan: &Plan, hosts: &[Host], target: &Target) -> Result<(), Failure> {
    if target.swarm.is_none() || !plan.hosts.iter().any(HostPlan::is_new) {
        return Ok(());
    }
    let services: Vec<Service> = target.manager.get("/services").await?;
    let ports = Vec::from_iter(served_ports(&services)).join(" ");
    if ports.is_empty() {
        return Ok(());
    }
    let answers = try_join_all(plan.hosts.iter().zip(hosts).map(async |(own, host)| {
        let printed = host.run(scripts::RESTRICTED_PORTS, &[staged(own), ("ports", &ports)]).await?;
        if Lines(&printed).all("tester").next().is_none() {
            host.say("WARNING: its firewall could not be read. Check that new hosts restrict the same ports as the others")?;
            return Ok::<_, Failure>(None);
        }
        let restricted = Lines(&printed).all("restricted").map(str::to_owned).collect();
        Ok(Some(HostPorts { name: host.facts.name().to_owned(), is_new: own.is_new(), restricted }))
    }));
    let problems = openings(&Vec::from_iter(answers.await?.into_iter().flatten()));
    if problems.is_empty() { Ok(()) } else { Err(refuse(&problems)) }
}

fn served_ports(services: &[Service]) -> BTreeSet<String> {
    let mut served = BTreeSet::new();
    for service in services {
        for port in service.endpoint.ports.iter().filter(|port| port.publish_mode != "host") {
            served.insert(format!("{}/{}", port.published_port, port.protocol));
        }
        if service.spec.routes.as_ref().is_some_and(|routes| !routes.is_empty()) {
            served.extend(WEB_PORTS.map(|port| format!("{port}/tcp")));
        }
    }
    served
}

struct HostPorts {
    name: String,
    is_new: bool,
    restricted: BTreeSet<String>,
}

fn openings(hosts: &[HostPorts]) -> Vec<String> {
    let of_nodes = hosts.iter().filter(|host| !host.is_new).map(|host| host.restricted.clone());
    let everywhere = of_nodes.reduce(|one, other| &one & &other).unwrap_or_default();
    let mut problems = Vec::new();
    for host in hosts.iter().filter(|host| host.is_new) {
        for port in everywhere.difference(&host.restricted) {
            problems.push(format!(
                "{}: it would open port {port} to everyone, which the other nodes restrict. First give its firewall \
                 their rules for that port, or if ufw is enabled there: ufw deny {port}",
                host.name
            ));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_host_needs_the_restrictions_that_all_nodes_have() {
        let host = |name: &str, ports: &[&str]| HostPorts {
            name: name.into(),
            is_new: name.starts_with("new"),
            restricted: ports.iter().map(|port| (*port).into()).collect(),
        };
        let hosts = [
            host("a", &["5432/tcp", "53/udp"]),
            host("b", &["5432/tcp"]),
            host("new1", &["5432/tcp"]),
            host("new2", &[]),
        ];
        let problems = openings(&hosts);
        assert!(
            matches!(&problems[..], [only] if only.starts_with("new2: it would open port 5432/tcp")),
            "{problems:?}"
        );
    }

    #[test]
    fn routes_count_with_the_ports_of_the_web() {
        let mut service = Service::default();
        assert!(served_ports(std::slice::from_ref(&service)).is_empty());
        service.spec.routes = Some(vec![Default::default()]);
        assert_eq!(Vec::from_iter(served_ports(&[service])), ["443/tcp", "80/tcp"]);
    }
}
