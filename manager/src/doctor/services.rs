//! Lists the problems of services, and stacks that are mixed or were rolled back.

use std::sync::Arc;

use skep_model::{Check, Finding, Service, Timestamp};
use skep_plan::health::problems;
use skep_plan::{StackState, stack_state};
use skep_store::View;

pub(super) fn findings(view: &View, now: Timestamp) -> Vec<Finding> {
    let stacks = view.stack_names().into_iter().filter_map(|name| match stack_state(view, &name) {
        StackState::Mixed(reason) => Some(
            Finding::warning(
                Check::Services,
                format!("stack {name} is mixed: its last deployment is only partly done"),
            )
            .cause(reason)
            .fix(format!("deploy a corrected version, or run \"skep stack rollback {name}\""))
            .at(name),
        ),
        StackState::RolledBack(reason) => Some(
            Finding::warning(Check::Services, format!("the last deployment of stack {name} was rolled back"))
                .cause(reason)
                .fix(format!("read \"skep why {name}\", and deploy a corrected version"))
                .at(name),
        ),
        _ => None,
    });
    let of_service = |service: &Arc<Service>| {
        Vec::from_iter(problems(view, service, now).iter().map(|it| it.finding(service)))
    };
    view.services().flat_map(of_service).chain(stacks).collect()
}
