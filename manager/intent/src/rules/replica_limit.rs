//! Finds a limit of replicas per node that their data does not let them keep.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use skep_model::Service;
use skep_plan::user_of;

use super::change::ServiceChange;
use super::left_data::Records;
use crate::{Finding, FindingCode};

pub(super) fn finding<'r>(
    change: ServiceChange<'_>,
    records: impl FnOnce() -> &'r Records<'r>,
) -> Option<Finding> {
    let new = change.new?;
    let limit = NonZeroU64::new(new.spec.task.placement.max_replicas_per_node)?.get();
    let replicas = new.spec_after_success().mode.replicas().filter(|count| *count > limit)?;
    let is_as_before = |old: &Service| {
        (1..=limit).contains(&old.spec.task.placement.max_replicas_per_node)
            && old.spec.mode.replicas() >= Some(replicas)
    };
    if change.old.is_some_and(is_as_before) {
        return None;
    }
    let mut slots = BTreeMap::<_, BTreeSet<u32>>::new();
    for record in records().of_service(&new.spec.name) {
        if (u64::from(record.slot) <= replicas || user_of(change.before, record).is_some())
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
