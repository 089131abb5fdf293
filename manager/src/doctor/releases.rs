//! Finds jobs whose last run has failed or did not take place, and stacks that are mixed.

use skep_model::{Check, Finding, RunResult, Service};
use skep_plan::{StackState, stack_state};
use skep_store::View;

pub(super) fn findings(view: &View) -> Vec<Finding> {
    let mixed = view.stack_names().into_iter().filter_map(|name| match stack_state(view, &name) {
        StackState::Mixed(reason) => Some(
            Finding::warning(
                Check::Services,
                format!("stack {name} is mixed: its last deployment is only partly done"),
            )
            .cause(reason)
            .fix(format!("deploy a corrected version, or run \"skep stack rollback {name}\""))
            .at(name),
        ),
        _ => None,
    });
    view.services().filter_map(|service| job(service)).chain(mixed).collect()
}

fn job(service: &Service) -> Option<Finding> {
    let (name, record) =
        (&service.spec.name, service.runs.as_ref().filter(|_| service.spec.schedule.is_some())?.trouble()?);
    let finding = match record.result {
        RunResult::Failed => {
            Finding::fault(Check::Services, format!("run {} of job {name} failed", record.run))
                .fix(format!("read \"skep job logs {name}\", then run it again with \"skep job run {name}\""))
        }
        result => Finding::warning(
            Check::Services,
            format!("job {name} has {result} {} of its scheduled runs", record.ticks),
        )
        .fix(format!("see \"skep job history {name}\"; raise its catch_up, or give it a timeout")),
    };
    Some(finding.cause(&record.message).at(name))
}
