//! Lists the problems of services, and stacks whose last deployment went wrong.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{Check, Finding, Service, Task, TaskState, Timestamp};
use skep_plan::health::{Problem, lost_node, problems};
use skep_plan::{StackState, stack_state};
use skep_store::View;

pub(super) fn findings(view: &View, now: Timestamp) -> Vec<Finding> {
    let stacks = view.stack_names().into_iter().filter_map(|name| of_stack(view, &name));
    let has_hosts = view.nodes().nth(1).is_some();
    let crowded = view.services().filter(|_| has_hosts).filter_map(|service| on_one_host(view, service));
    view.services().flat_map(|service| of_service(view, service, now)).chain(stacks).chain(crowded).collect()
}

fn of_service(view: &View, service: &Service, now: Timestamp) -> Vec<Finding> {
    let finding = |problem: Problem| match problem {
        Problem::Blocked { .. } => {
            let lost = view.service_tasks(service.id).filter_map(|task| lost_node(view, task));
            problem.finding(view, service).on(lost.map(|node| node.id).collect::<BTreeSet<_>>())
        }
        _ => problem.finding(view, service),
    };
    problems(view, service, now).into_iter().map(finding).collect()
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

/// Advice for a service whose replicas all run on the same node.
fn on_one_host(view: &View, service: &Service) -> Option<Finding> {
    let replicas = service.spec.mode.replicas().filter(|count| *count > 1 && !service.spec.mode.is_job())?;
    let runs = |task: &&Arc<Task>| task.status.state == TaskState::Running;
    let nodes = Vec::from_iter(view.wanted_tasks(service.id).filter(runs).filter_map(|task| task.node));
    let first = nodes
        .first()
        .filter(|first| nodes.len() as u64 >= replicas && nodes.iter().all(|it| it == *first))?;
    let (name, host) = (&service.spec.name, &view.node(*first)?.description.hostname);
    let finding = Finding::warning(
        Check::Services,
        format!("the loss of {host} would take all replicas of service {name}"),
    )
    .cause("tasks do not move back after a drain or an outage, or no other node fits them")
    .fix(format!("run \"skep service rebalance {name}\"; \"skep why {name}\" shows which nodes fit"));
    Some(finding.at(name).about("one-host").advice())
}
