//! Finds the changes that start a service on a volume which its failed first start has half filled. Images such as PostgreSQL's
//! skip their import if they find files, so the corrected release would seem to work.

use skep_model::{TaskStatus, Volume};
use skep_store::View;

use super::change::ServiceChange;
use super::left_data::Records;
use crate::{Finding, FindingCode};

/// It also holds after `skep down`, for as long as the swarm has a record of the failed task.
pub(super) fn finding<'r>(
    change: ServiceChange<'_>,
    records: impl FnOnce() -> &'r Records<'r>,
) -> Option<Finding> {
    let new =
        change.new.filter(|new| new.spec.has_default_restart() && new.spec.mode.replicas() != Some(0))?;
    if change.old.is_some_and(|old| old.spec.task == new.spec.task && old.spec.mode.replicas() != Some(0)) {
        return None;
    }
    let (name, view) = (&new.spec.name, change.before);
    let own = records()
        .of_service(name)
        .filter(|record| new.spec.shows(new.id, record) && is_half_filled(view, record));
    let way = |record: &Volume| match record.directory.as_str() {
        "" => format!("run \"{}\"", record.command_to_give_up()),
        directory => format!("empty {directory} and run \"{}\"", record.command_to_give_up()),
    };
    let ways = Vec::from_iter(own.map(way)).join("; ");
    let stop = match (change.old, new.spec.stack()) {
        (Some(_), Some(stack)) => format!("run \"skep down {stack}\", and "),
        _ => String::new(),
    };
    let text = format!(
        "It has failed while it first wrote its data, and may take the part that is there for the whole. To begin again, {stop}delete \
         that part: {ways}."
    );
    (!ways.is_empty()).then(|| Finding::new(FindingCode::HalfFilled, name, text))
}

fn is_half_filled(view: &View, record: &Volume) -> bool {
    let deleted = || view.task_record(record.task).map(|task| &task.status);
    view.task(record.task)
        .map(|task| &task.status)
        .or_else(deleted)
        .is_some_and(TaskStatus::has_failed_first_import)
}
