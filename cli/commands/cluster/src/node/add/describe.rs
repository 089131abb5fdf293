//! A plan in words.

use super::access::Access;
use super::former_nodes::is_former_node;
use super::plan::{Entry, HostPlan, Plan, Request, Role};
use super::roles;
use crate::hosts::Facts;

pub(super) fn describe(plan: &Plan, request: &Request<'_>) -> String {
    let mut lines = vec![headline(plan, request)];
    for (own, host) in plan.hosts.iter().zip(&request.hosts) {
        let (steps, notes) = (steps(plan, own, host), notes(request, own, host));
        if own.entry != Entry::LooksOn || !steps.is_empty() || !notes.is_empty() {
            let steps = if steps.is_empty() { "nothing to do".to_owned() } else { steps.join(", ") };
            lines.push(format!("  {} ({}): {steps}", host.name(), own.address));
            lines.extend(notes.iter().map(|note| format!("    {note}")));
        }
    }
    if plan.network.begins_to_encrypt {
        lines.push("An address is public, so all traffic between the nodes is encrypted from now on.".into());
    }
    if plan.hosts.iter().any(|own| own.entry == Entry::Joins) {
        lines.push(format!(
            "The nodes need {} of each other, also in your provider's firewall.",
            plan.network.ports()
        ));
        let unseen =
            Vec::from_iter(request.unseen().map(|node| node.description.hostname.as_str())).join(", ");
        if !unseen.is_empty() {
            lines.push(format!("Not checked for firewalls: {unseen}. Name them too, or open their ports to the new nodes yourself."));
        }
    }
    lines.extend(roles::shortage(request, &plan.hosts));
    lines.join("\n")
}

fn headline(plan: &Plan, request: &Request<'_>) -> String {
    let name = request.name;
    if request.swarm.is_none() {
        let traffic = if plan.network.encrypts {
            "All traffic between its nodes is encrypted"
        } else {
            "Its addresses are private, so traffic between its nodes is not encrypted"
        };
        format!("This creates a swarm, and a context \"{name}\" for it. {traffic}.")
    } else if plan.hosts.iter().any(HostPlan::is_new) {
        format!(
            "This adds nodes to the existing swarm \"{name}\". To create a new one instead, use --name CONTEXT."
        )
    } else {
        format!("This completes the set-up of the existing swarm \"{name}\".")
    }
}

fn steps(plan: &Plan, own: &HostPlan, host: &Facts) -> Vec<String> {
    let (mut steps, access) = (Vec::new(), Access::of(host, own.entry));
    if own.is_new() && host.has("program") {
        steps.push(format!("keep {}", host.get("program")));
    } else if own.is_new() {
        steps.push(format!("install Skep for {}", host.architecture()));
    }
    if own.installs {
        steps.push(if host.has("running") { "let the daemon start at boot" } else { "start it" }.into());
    }
    if access.admits_user {
        steps.push(format!("add {} to the group skep", host.get("user")));
    }
    if host.has("firewall") && plan.network.peers.len() > 1 {
        steps.push(format!("open {} to the other nodes", host.get("firewall")));
    }
    if !access.web_ports.is_empty() {
        steps.push(format!("open port {} to all", listed(&access.web_ports)));
    }
    if !access.unjudged_ports.is_empty() {
        steps.push(format!("open port {} unless you have a rule there", listed(&access.unjudged_ports)));
    }
    if !own.clients.is_empty() {
        steps.push(format!("open the managers' port to {}", listed(&own.clients)));
    }
    let last = match (own.entry, own.role) {
        (Entry::Creates, _) => "create the swarm",
        (Entry::Joins, Role::Promoted) => "join as a manager",
        (Entry::Joins, _) => "join as a worker",
        (_, Role::Promoted) => "become a manager",
        _ => return steps,
    };
    steps.push(last.into());
    steps
}

fn notes(request: &Request<'_>, own: &HostPlan, host: &Facts) -> Vec<String> {
    let mut notes = Access::of(host, own.entry).notes;
    for former in
        request.swarm.iter().flat_map(|swarm| &swarm.former_nodes).filter(|node| is_former_node(node, host))
    {
        notes.push(format!("It takes the place of node {}, which is down, and gets its labels.", former.id));
    }
    if own.is_new() && !host.has("roots") {
        notes.push(
            "It has no root certificates, which pulls need: install the package ca-certificates.".into(),
        );
    }
    if own.entry != Entry::LooksOn && host.has("systemd") && host.has("custom") {
        notes.push(format!("It gets no unit that starts Skep at boot, because {}.", host.get("custom")));
    }
    if own.is_manager() && !request.clients.is_empty() && !host.has("firewall") {
        notes.push("It has neither ufw nor firewalld, so --allow-clients changes nothing there.".into());
    }
    if own.role == Role::Promoted {
        if let Some(services) =
            roles::needing_workers(request).filter(|_| roles::has_been_node(request, host))
        {
            notes.push(format!("WARNING: as a manager, it can no longer run {services}."));
        }
        notes.extend(
            host.all("clients")
                .map(|client| format!("Its firewall still lets {client} reach the managers' port.")),
        );
    }
    notes
}

fn listed(all: &[impl ToString]) -> String {
    Vec::from_iter(all.iter().map(ToString::to_string)).join(" and ")
}
