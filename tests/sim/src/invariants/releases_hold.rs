//! Invariant: a tick starts one run, a run or step has one task, no task starts before its steps, and a rollback is whole.

use std::collections::BTreeMap;

use skep_model::{RevisionCause, ServiceId, TaskId, Timestamp};
use skep_store::View;

use crate::releaser::{FINITE, STACK};

/// What has been seen so far.
#[derive(Debug, Default)]
pub(crate) struct Releases {
    runs: BTreeMap<(ServiceId, Timestamp), u64>,
    tasks: BTreeMap<(ServiceId, u64), TaskId>,
}

impl Releases {
    pub(crate) fn check(&mut self, view: &View) -> Result<(), String> {
        for service in view.stack_services(STACK) {
            let name = &service.spec.name;
            for record in service.runs.iter().flat_map(|runs| &runs.records).filter(|record| record.run != 0)
            {
                if *self.runs.entry((service.id, record.due_at)).or_insert(record.run) != record.run {
                    return Err(format!("{name} ran twice for the tick at {:?}", record.due_at));
                }
            }
            for task in view
                .service_tasks(service.id)
                .chain(view.service_tasks(service.id.steps()))
                .filter(|it| it.is_assigned())
            {
                let is_finite =
                    view.task_spec(task).is_some_and(|spec| spec.task.container.command == [FINITE]);
                if is_finite
                    && *self.tasks.entry((task.service, task.spec_version)).or_insert(task.id) != task.id
                {
                    return Err(format!("task {} repeats a run or step of {name}", task.id));
                }
                let held =
                    service.pre_start.as_ref().filter(|steps| steps.holds_tasks && !steps.has_succeeded());
                if task.service == service.id && held.is_some_and(|steps| task.spec_version >= steps.version)
                {
                    return Err(format!("task {} of {name} got a node before its steps", task.id));
                }
            }
        }
        is_whole(view)
    }
}

fn is_whole(view: &View) -> Result<(), String> {
    let last =
        view.stack_revisions(STACK).next_back().filter(|last| last.cause == RevisionCause::AutomaticRollback);
    let restored = last.and_then(|last| view.stack_revision(STACK, last.restores));
    for recorded in restored.into_iter().flat_map(|record| &record.services) {
        let wanted = view.release(recorded.id, recorded.spec_version).map(|revision| &revision.spec);
        if view.service_named(&recorded.name).map(|service| &service.spec) != wanted {
            return Err(format!("{} was left out of the rollback", recorded.name));
        }
    }
    Ok(())
}
