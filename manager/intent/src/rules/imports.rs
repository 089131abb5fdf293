//! Finds the changes that start a service on a volume which its failed first start has half filled. Images such as PostgreSQL's
//! skip their import if they find files, so the corrected release would seem to work.

use skep_model::Volume;
use skep_plan::{has_failed_first_import, user_of};

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

pub(super) fn finding(change: ServiceChange<'_>) -> Option<Finding> {
    let (view, (old, new)) = (change.before, change.old.zip(change.new)?);
    if !old.spec.has_default_restart()
        || old.spec.task == new.spec.task
        || new.spec.mode.replicas() == Some(0)
    {
        return None;
    }
    let failed = view.wanted_tasks(old.id).find(|task| has_failed_first_import(view, task))?;
    let is_kept = |record: &Volume| {
        (&record.service, record.slot) == (&old.spec.name, failed.slot)
            && user_of(view, record).is_some()
            && new.spec.shows(new.id, record)
    };
    let records = Vec::from_iter(view.volumes().filter(|record| is_kept(record)));
    let way = |record: &Volume| match record.directory.is_empty() {
        true => format!("run \"{}\"", record.command_to_give_up()),
        false => format!("empty {}", record.directory),
    };
    let ways = Vec::from_iter(records.iter().map(|record| way(record))).join(", or ");
    let text = format!(
        "It has failed while it first wrote its data, and may take the part that is there for the whole. To begin again, run \"skep \
         service rm {}\", and if that has nothing else of value, {ways}.",
        old.spec.name
    );
    (!records.is_empty()).then(|| Finding::new(FindingCode::HalfFilled, &new.spec.name, text))
}
