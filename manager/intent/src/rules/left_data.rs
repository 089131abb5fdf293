//! Finds the data that a change takes from its tasks. It stays on its node.

use std::collections::BTreeSet;

use skep_model::{Mount, Service, Volume};
use skep_plan::{is_host_path, user_of};
use skep_store::View;

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

/// The name of the service, if the change can take data from it.
pub(super) fn concerned(change: ServiceChange<'_>) -> Option<&str> {
    let has_same_data = |(old, new): (&Service, &Service)| {
        let (old, new) = (&old.spec, &new.spec);
        old.task.container.mounts == new.task.container.mounts
            && old.labels == new.labels
            && old.mode.word() == new.mode.word()
    };
    if change.old.zip(change.new).is_some_and(has_same_data) {
        return None;
    }
    let specs = || change.old.into_iter().chain(change.new).map(|service| &service.spec);
    let may_have_data = specs().any(|spec| spec.keeps_data() || !spec.task.container.mounts.is_empty());
    may_have_data.then_some(&specs().next()?.name)
}

pub(super) fn findings(before: &View, after: &View, services: &BTreeSet<&str>) -> Vec<Finding> {
    if services.is_empty() {
        return Vec::new();
    }
    let records = before.data_records().filter(|record| services.contains(record.service.as_str()));
    records.filter(|record| is_left(before, after, record)).map(|record| finding(record)).collect()
}

/// A named volume needs no word if its service is removed or scaled down: the name leads back to it.
fn is_left(before: &View, after: &View, record: &Volume) -> bool {
    let service = after.service_named(&record.service);
    let is_anonymous = !record.target.is_empty();
    let is_mounted = || {
        let mut mounts =
            after.services().flat_map(|own| own.spec.data_mounts(own.id, record.slot, &own.spec));
        mounts.any(|mount| mount.name == record.name)
    };
    // After `skep down`, an anonymous volume waits for its service, which may come back with another mount or mode.
    let is_awaited = || {
        let is_created = before.service_named(&record.service).is_none() && service.is_some();
        is_anonymous && record.data.is_known() && is_created && !is_mounted()
    };
    let volumes = service
        .into_iter()
        .flat_map(|own| &own.spec.task.container.mounts)
        .filter(|mount| mount.bind_source().is_none());
    let is_declared_as_volume = volumes.filter_map(Mount::host_path).any(|path| path == record.directory);
    !is_declared_as_volume
        && (user_of(before, record).is_some() || is_host_path(before, record) || is_awaited())
        && !is_host_path(after, record)
        && user_of(after, record).is_none_or(|user| user.pruned.is_some())
        && (is_anonymous || (service.is_some_and(|own| own.pruned.is_none()) && !is_mounted()))
}

fn finding(record: &Volume) -> Finding {
    let Volume { service, name, hostname, directory, target, .. } = record;
    let (place, advice) = match (target.is_empty(), directory.is_empty()) {
        (false, _) => (
            target.clone(),
            format!("; to use it, give it a name with \"skep volume rename {name} NAME\", and mount that"),
        ),
        // Only the node knows whether the directory has moved along with its project.
        (true, false) => (format!("{directory}, unless you have moved or copied it"), String::new()),
        (true, true) => (format!("volume {name}"), String::new()),
    };
    let task = record.user_name();
    let text =
        format!("No task will see the data that {task} has in {place}. It stays on {hostname}{advice}.");
    Finding::new(FindingCode::LeftData, service, text)
}
