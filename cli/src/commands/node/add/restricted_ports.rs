//! Every node forwards the published ports. So a new host would open one that the others' firewalls restrict.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use skep_client::Failure;
use skep_rest::Service;

use super::plan::{HostPlan, Plan};
use super::target::Target;
use super::trials::staged;
use crate::commands::hosts::{Host, Lines, refuse, scripts};

/// Refuses the new hosts that lack a restriction which all nodes have.
pub(super) async fn check(plan: &Plan, hosts: &[Host], target: &Target) -> Result<(), Failure> {
    if target.swarm.is_none() || !plan.hosts.iter().any(HostPlan::is_new) {
        return Ok(());
    }
    let services: Vec<Service> = target.manager.get("/services").await?;
    let ports = services
        .iter()
        .flat_map(|service| &service.endpoint.ports)
        .filter(|port| port.publish_mode != "host");
    let ports =
        Vec::from_iter(ports.map(|port| format!("{}/{}", port.published_port, port.protocol))).join(" ");
    if ports.is_empty() {
        return Ok(());
    }
    let answers = try_join_all(plan.hosts.iter().zip(hosts).map(async |(own, host)| {
        let printed = host.run(scripts::RESTRICTED_PORTS, &[staged(own), ("ports", &ports)]).await?;
        let restricted = Lines(&printed).all("restricted").map(str::to_owned).collect();
        Ok::<_, Failure>(HostPorts { name: host.facts.name().to_owned(), is_new: own.is_new(), restricted })
    }));
    let problems = openings(&answers.await?);
    if problems.is_empty() { Ok(()) } else { Err(refuse(&problems)) }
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
                "{}: it would open the published port {port} to everyone, which the other nodes restrict. First give its firewall \
                 their rules for that port, or run there: ufw deny {port}",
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
            matches!(&problems[..], [only] if only.starts_with("new2: it would open the published port 5432/tcp")),
            "{problems:?}"
        );
    }
}
