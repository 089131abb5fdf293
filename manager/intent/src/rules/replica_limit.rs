//! Finds a limit of replicas per node that their data does not let them keep.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::Service;
use skep_plan::user_of;

use super::change::ServiceChange;
use super::left_data::Records;
use crate::{Finding, FindingCode};

pub(super) fn finding<'r>(
    change: ServiceChange<'_>,
    records: impl FnOnce() -> &'r Records<'r>,
) -> Option<Finding> {
    let (old, new) = change.old.zip(change.new)?;
    let limit_of = |service: &Service| service.spec.task.placement.max_replicas_per_node;
    let limit = limit_of(new);
    if limit == 0
        || (1..=limit).contains(&limit_of(old))
        || new.spec_after_success().mode.replicas()? <= limit
    {
        return None;
    }
    let mut slots = BTreeMap::<_, BTreeSet<u32>>::new();
    for record in records().of_service(&new.spec.name) {
        if user_of(change.before, record).is_some()
            && new.spec.shows(new.id, record)
            && !new.spec.disposes_of(new.id, record)
        {
            slots.entry(&record.hostname).or_default().insert(record.slot);
        }
    }
    let (host, held) = slots.into_iter().find(|(_, held)| held.len() as u64 > limit)?;
    let text = format!(
        "{} of its replicas have their data on {host}, where only {limit} may run, so the others would stop and wait. Remove \
         max_replicas_per_node, or list the path under x-skep.disposable if it is a cache.",
        held.len()
    );
    Some(Finding::new(FindingCode::Stranded, &new.spec.name, text))
}
