//! Lists the problems of services, and stacks whose last deployment went wrong.

use std::sync::Arc;

use skep_model::{Check, Finding, Service, Timestamp};
use skep_plan::{Crowding, StackState, health, stack_state};
use skep_store::View;

pub(super) fn findings(view: &View, now: Timestamp) -> Vec<Finding> {
    let mut found = Vec::from_iter(view.services().flat_map(|service| health::findings(view, service, now)));
    found.extend(view.stack_names().into_iter().filter_map(|name| of_stack(view, &name)));
    found.extend(view.services().filter_map(|service| on_one_host(view, service, now)));
    found.extend(view.services().filter_map(|service| needs_manager_to_start(view, service)));
    found
}

fn of_stack(view: &View, name: &str) -> Option<Finding> {
    let correct = || format!("read \"skep why {name}\", and deploy a corrected version");
    let (failed, cause, fix) = match stack_state(view, name) {
        StackState::Mixed(reason) => (
            format!("stack {name} is mixed: its last deployment is only partly done"),
            reason,
            format!("deploy a corrected version, or run \"skep stack rollback {name}\""),
        ),
        StackState::RolledBack(reason) => {
            (format!("the last deployment of stack {name} was rolled back"), reason, correct())
        }
        StackState::Failed(reason) => {
            (format!("the last deployment of stack {name} has failed"), reason, correct())
        }
        _ => return None,
    };
    Some(Finding::warning(Check::Services, failed).cause(cause).fix(fix).at(name).about("deployment"))
}

/// Some tasks need a manager after a reboot. That matters if the loss of one manager leaves the swarm without a leader.
fn needs_manager_to_start(view: &View, service: &Service) -> Option<Finding> {
    let (name, container) = (&service.spec.name, &service.spec.task.container);
    let reason = if !container.secrets.is_empty() || !container.configs.is_empty() {
        "its secrets and configs are not stored on workers"
    } else if service.spec.volume_policies.iter().any(|policy| policy.copies > 0) {
        "only managers know whether its volumes have failed over"
    } else {
        return None;
    };
    if service.spec.mode.is_job() || view.managers().count() >= 3 {
        return None;
    }
    let alive = view.wanted_tasks(service.id).filter(|task| !task.status.state.is_ended());
    let worker = alive.filter_map(|task| view.node(task.node?)).find(|node| node.manager.is_none())?;
    let failed =
        format!("after a reboot of {}, service {name} waits for a manager", worker.description.hostname);
    let finding = Finding::warning(Check::Managers, failed)
        .cause(format!("{reason}, and the swarm cannot spare a manager"))
        .fix("promote nodes until there are three managers");
    Some(finding.at(name).about("secrets").advice())
}

/// A service whose replicas all run on the same node. That is mere advice unless they could be spread as they were.
fn on_one_host(view: &View, service: &Arc<Service>, now: Timestamp) -> Option<Finding> {
    let spec = &service.spec;
    if spec.keeps_replicas_together() && spec.data_writing_mounts().any(|mount| mount.bind_source().is_none())
    {
        // They are meant to run where their volume is.
        return None;
    }
    let crowding = Crowding::of(view, service)?;
    let (name, host) = (&service.spec.name, &view.node(crowding.node)?.description.hostname);
    let finding = Finding::warning(
        Check::Services,
        format!("the loss of {host} would take all replicas of service {name}"),
    )
    .cause("its tasks have not moved back after a drain or an outage, or no other node fits them")
    .fix(format!("run \"skep service rebalance {name}\"; \"skep why {name}\" shows which nodes fit"));
    let finding = finding.at(name).about("one-host");
    Some(if crowding.needs_operator(view, service, now) { finding } else { finding.advice() })
}
