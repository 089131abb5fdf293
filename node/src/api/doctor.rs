//! Runs the checks of `skep doctor` on this node, or on all nodes of its swarm if managers can be reached.

use std::sync::Arc;
use std::time::Duration;

use skep_api::{HostCheck, HostError};
use skep_engine::{Engine, check_host, unreadable_images};
use skep_manager::Contacts;
use skep_manager::doctor::{ask, without_managers};
use skep_model::{Check, Checkup, Diagnosis, Finding, Inquiry, Protocol};
use skep_node_base::state::local::LocalNodeState;
use skep_node_base::state::node::Node;

/// Lets all nodes run their checks; only this one if no manager can be asked.
pub(crate) async fn check(node: &Node, inquiry: Inquiry) -> Result<Diagnosis, HostError> {
    let began = node.env.uptime();
    let took = || node.env.uptime().saturating_sub(began);
    let member = node
        .state
        .member(|member| (!member.removed).then(|| (member.contacts(), Arc::clone(&member.engine))))
        .flatten();
    match member {
        Some(member) => Ok(as_member(node, member, inquiry, took).await),
        None if inquiry.is_passive() => Ok(Diagnosis::default()),
        None => Ok(alone(node, took).await),
    }
}

/// Runs one of the quick checks of this host alone.
pub(crate) async fn check_here(node: &Node, check: HostCheck) -> Vec<Finding> {
    let mode = node.setup.engine.firewall;
    let mut found = match check {
        HostCheck::Basics => {
            let mut found = skep_engine::check_basics(mode).await;
            found.extend(skep_engine::check_confinement(&node.env).await);
            found.extend(skep_engine::check_start_at_boot());
            found
        }
        HostCheck::ClientPort(port) => skep_engine::check_client_port(port).await,
        HostCheck::NodePorts(mut ports) => {
            if let Some(port) = ports.iter_mut().find(|port| **port == (Protocol::Udp, 0))
                && let Some(engine) = node.state.member(|member| Arc::clone(&member.engine))
            {
                port.1 = engine.data_path_port().await;
            }
            skep_engine::check_node_ports(ports).await
        }
        HostCheck::PublishedPorts(ports) => skep_engine::check_published_ports(ports, mode).await,
        HostCheck::Answer { service, address, port, target } => {
            skep_engine::check_port(service, address, port, target).await.into_iter().collect()
        }
    };
    found.sort();
    found.into_iter().map(|finding| finding.at(&node.facts.hostname)).collect()
}

async fn as_member(
    node: &Node,
    (contacts, engine): (Contacts, Arc<Engine>),
    inquiry: Inquiry,
    took: impl Fn() -> Duration,
) -> Diagnosis {
    match ask(&contacts, inquiry).await {
        Ok(diagnosis) => diagnosis,
        Err(_) if inquiry.is_passive() => Diagnosis::default(),
        Err(error) => {
            // The error already says for each manager why it does not answer.
            let report = engine.check(&Checkup::default()).await;
            let own_state =
                node.state.member(|member| Some(member.manager.as_ref()?.control().view())).flatten();
            without_managers(&node.facts.hostname, own_state.as_ref(), report, &error.to_string(), took())
        }
    }
}

async fn alone(node: &Node, took: impl Fn() -> Duration) -> Diagnosis {
    let (engine, firewall) = (node.engine.running(), node.setup.engine.firewall);
    let mut found = check_host(&node.env, &node.directories.data_root, firewall, engine.as_deref()).await;
    found.extend(skep_engine::check_configuration(&node.env, &node.setup.engine.binary).await);
    let found = found.into_iter().chain(unreadable_images(&node.images)).chain(judge_state(node));
    let mut findings: Vec<_> = found.map(|finding| finding.at(&node.facts.hostname)).collect();
    findings.sort();
    let checks = u32::try_from(Check::ALONE.len()).unwrap_or(u32::MAX);
    Diagnosis { checks, nodes: 1, pairs: 0, took: took(), findings }
}

/// Why a member of a swarm does not take part in it.
fn judge_state(node: &Node) -> Option<Finding> {
    let finding = Finding::fault(Check::Managers, "this node does not take part in its swarm");
    if node.state.member(|member| member.removed) == Some(true) {
        return Some(
            finding
                .cause("it was removed from the swarm")
                .fix("run \"skep swarm leave --force\" on this host; it can then join again"),
        );
    }
    match &node.state.get() {
        LocalNodeState::Locked(_) => {
            Some(finding.cause("it is locked").fix("run \"skep swarm unlock\" on this host"))
        }
        LocalNodeState::Error(_, reason) => Some(finding.cause(reason).fix("see the daemon's log")),
        LocalNodeState::Inactive | LocalNodeState::Starting(_) | LocalNodeState::Active(_) => None,
    }
}
