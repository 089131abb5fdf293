//! Which nodes become managers.

use skep_rest::Node;

use super::former_nodes::is_former_node;
use super::plan::{Entry, HostPlan, Request, Role};
use crate::hosts::Facts;

/// The fewest managers that outlast the loss of one. Two are no safer than one.
const SAFE_MANAGERS: usize = 3;

pub(super) fn before_promotions(request: &Request<'_>, entry: Entry, node: Option<&Node>) -> Role {
    if entry == Entry::Creates || node.is_some_and(is_manager) {
        Role::Manager
    } else if entry == Entry::Joins && request.managers.is_none() {
        Role::WorkerByDefault
    } else {
        Role::Worker
    }
}

/// Promotes hosts that are named, then those that an earlier run has made workers by default. A manager has all of the swarm's
/// secrets, so a worker that an operator has chosen stays one.
pub(super) fn promote(request: &Request<'_>, hosts: &mut [HostPlan]) -> Result<(), String> {
    let present = managers_after(request, hosts);
    // A run that only lets clients in changes no role.
    let wanted = request.managers.unwrap_or(if request.named == 0 { present } else { SAFE_MANAGERS });
    let is_promotable = |node: &Node| {
        node.status.state == "ready" && node.spec.labels.contains_key(skep_model::Node::PROMOTABLE_LABEL)
    };
    let keeps_workers = request.managers.is_none() && needing_workers(request).is_some();
    let mut candidates = Vec::new();
    for (plan, host) in hosts.iter_mut().zip(&request.hosts) {
        let stays_worker = keeps_workers && has_been_node(request, host);
        if !plan.is_manager()
            && !stays_worker
            && (plan.entry != Entry::LooksOn || request.node_of(host).is_some_and(is_promotable))
        {
            candidates.push(plan);
        }
    }
    let most = present + candidates.len();
    if (present..=most).contains(&wanted) {
        candidates.into_iter().take(wanted - present).for_each(|plan| plan.role = Role::Promoted);
    } else if request.managers.is_some() {
        return Err(format!(
            "--managers {wanted}: with these hosts, the swarm can have {present} to {most} managers"
        ));
    }
    Ok(())
}

/// Says so if the swarm will have too few managers for its nodes, unless the user has asked for that.
pub(super) fn shortage(request: &Request<'_>, hosts: &[HostPlan]) -> Option<String> {
    let (nodes, managers) = (hosts.len() + request.unseen().count(), managers_after(request, hosts));
    (request.managers.is_none() && nodes >= SAFE_MANAGERS && managers < SAFE_MANAGERS).then(|| {
        let advice = match needing_workers(request) {
            Some(services) => {
                format!("Its workers are not promoted, because {services} cannot run on a manager.")
            }
            None => "Name the hosts of workers too, to promote them.".into(),
        };
        format!("The swarm will have too few managers: {managers} of {SAFE_MANAGERS}. {advice}")
    })
}

/// Whether the host may have tasks, or data that tasks wait for.
pub(super) fn has_been_node(request: &Request<'_>, host: &Facts) -> bool {
    let mut former_nodes = request.swarm.iter().flat_map(|swarm| &swarm.former_nodes);
    request.node_of(host).is_some() || former_nodes.any(|node| is_former_node(node, host))
}

/// The services that a promotion would stop, as a list for users.
pub(super) fn needing_workers(request: &Request<'_>) -> Option<String> {
    Some(request.swarm?.needing_workers.join(", ")).filter(|names| !names.is_empty())
}

fn managers_after(request: &Request<'_>, hosts: &[HostPlan]) -> usize {
    hosts.iter().filter(|plan| plan.is_manager()).count()
        + request.unseen().filter(|node| is_manager(node)).count()
}

fn is_manager(node: &Node) -> bool {
    node.spec.role == "manager"
}
