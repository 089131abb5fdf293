//! Finds the changes that give data a second writer.
//!
//! A lock file does not protect a database from that: PostgreSQL's names a process, which is not found from another container.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{
    Mount, MountKind, MountRole, NodeId, STACK_LABEL, STOPPED_LABEL, Service, ServiceSpec, Volume,
    directory_volume,
};
use skep_plan::fit_together;
use skep_store::View;

use super::change::{ServiceChange, is_lasting, runs_same_command};
use crate::project::stored_records;
use crate::{Finding, FindingCode};

/// The services that write to each place.
pub(super) struct Writers<'v>(BTreeMap<String, Vec<&'v Service>>);

impl<'v> Writers<'v> {
    pub(super) fn of(view: &'v View) -> Self {
        let mut by_place = BTreeMap::<_, Vec<&Service>>::new();
        for service in view.services().filter(|service| is_lasting(service)) {
            for place in places(service) {
                by_place.entry(place).or_default().push(service);
            }
        }
        Self(by_place)
    }
}

/// `writers` reads all services, so it is called only if the change gives the service another place or program.
pub(super) fn findings<'w>(change: ServiceChange<'_>, writers: impl Fn() -> &'w Writers<'w>) -> Vec<Finding> {
    let Some(new) = change.new else { return Vec::new() };
    let second = twin(change, new, &writers).into_iter().chain(foreign_volume(change, new, &writers));
    second
        .min_by_key(|finding| !finding.code.needs_consent())
        .into_iter()
        .chain(further_replicas(change, new))
        .collect()
}

/// A service that was renamed in its file also runs on under its old name, unless it is pruned. And a second project from the same
/// directory has the same paths.
fn twin<'w>(
    change: ServiceChange<'_>,
    new: &Service,
    writers: impl FnOnce() -> &'w Writers<'w>,
) -> Option<Finding> {
    let own = places(new);
    let is_as_before = |old: &Service| places(old) == own && runs_same_command(&old.spec, &new.spec);
    if own.is_empty() || change.old.is_some_and(is_as_before) {
        return None;
    }
    let Writers(by_place) = writers();
    let others = own.iter().filter_map(|place| by_place.get(place)).flatten().filter(|other| {
        other.id != new.id
            && (runs_same_command(&other.spec, &new.spec) || takes_place_of(change, new, other))
            && !is_spelled_out(change, new, other)
            && !has_shared_data(change.before, new, other)
            && fit_together(change.after, &[&new.spec, &other.spec])
    });
    others.filter_map(|other| of_pair(change, new, other)).max_by_key(|finding| finding.code.needs_consent())
}

/// A file that means another stack's volume says `external`. Otherwise both have merely chosen the same name.
fn foreign_volume<'w>(
    change: ServiceChange<'_>,
    new: &Service,
    writers: impl Fn() -> &'w Writers<'w>,
) -> Option<Finding> {
    let has_had = |name: &str| {
        let mut before = change.old.into_iter().flat_map(|old| old.spec.named_volumes());
        before.any(|(_, volume)| volume.name == name)
            || change.before.volumes_named(name, None).any(|record| {
                new.spec.stack().is_some_and(|stack| is_of_stack(record, stack))
                    && change
                        .before
                        .service_named(&record.service)
                        .is_none_or(|other| other.spec.stack() == new.spec.stack())
            })
    };
    let is_foreign = |place: &String, name: &str| {
        let mut others = writers()
            .0
            .get(place)
            .into_iter()
            .flatten()
            .filter(|other| other.spec.stack() != new.spec.stack());
        others.any(|other| own_volumes(&other.spec).any(|(_, theirs)| theirs == name))
    };
    let is_taken = |place: &String, name: &str| {
        is_foreign(place, name)
            || new.spec.stack().is_some_and(|stack| is_of_removed_stack(change.before, stack, name, None))
    };
    let (_, name) = own_volumes(&new.spec).find(|(place, name)| !has_had(name) && is_taken(place, name))?;
    let text = format!(
        "It would write to volume {name}, which belongs to another stack. To share it, or to keep it after you have renamed the project, \
         declare it with external: true. For an empty one of its own, give it another name."
    );
    Some(Finding::new(FindingCode::SecondWriter, &new.spec.name, text))
}

/// Whether the volume has the data of another stack, which is down: on one node, or on any. If several have shared it before its owner was
/// recorded, the first owns it.
pub fn is_of_removed_stack(view: &View, stack: &str, volume: &str, node: Option<NodeId>) -> bool {
    let counts = |record: &&Volume| {
        record.name == volume && node.is_none_or(|node| node == record.node) && !record.is_left_behind()
    };
    let all = Vec::from_iter(stored_records(view).filter(counts));
    let records = || all.iter();
    let is_gone = |service: &str| view.service_named(service).is_none();
    if let Some(first) =
        records().filter(|record| !record.stack.is_empty()).min_by_key(|record| record.meta.created_at)
    {
        return first.stack != stack && is_gone(&first.service);
    }
    // The records of stacks that were removed before version 0.7 have only names like `shop_db`.
    !volume.starts_with(&format!("{stack}_"))
        && records().all(|record| !is_of_stack(record, stack))
        && records().any(|record| record.service.contains('_') && is_gone(&record.service))
}

fn is_of_stack(record: &Volume, stack: &str) -> bool {
    match record.stack.as_str() {
        "" => record.service.starts_with(&format!("{stack}_")),
        own => own == stack,
    }
}

/// The places and names of the volumes that its stack declares, and that it writes.
fn own_volumes(spec: &ServiceSpec) -> impl Iterator<Item = (String, &str)> {
    spec.data_writing_mounts().filter_map(|mount| match &mount.kind {
        MountKind::Volume(volume) if volume.options.is_empty() && volume.labels.contains_key(STACK_LABEL) => {
            Some((mount.place()?, volume.name.as_str()))
        }
        _ => None,
    })
}

fn of_pair(change: ServiceChange<'_>, new: &Service, other: &Service) -> Option<Finding> {
    let (own, theirs) = (places(new), places(other));
    let is_same_program = new.spec.has_same_repository(&other.spec);
    let has_same_data =
        own.is_subset(&theirs) || theirs.is_subset(&own) || takes_place_of(change, new, other);
    let is_twin = is_same_program && has_same_data && replicas(&other.spec) == 1;
    let name = &other.spec.name;
    // The caller may have no right to know of another stack.
    let (code, text) = match (is_twin, other.spec.stack() == new.spec.stack()) {
        (true, true) => (
            FindingCode::SecondWriter,
            format!(
                "It would run the same program on the same data as {name}, which keeps running. That corrupts a database. If you \
                 have renamed it, deploy the whole file with --prune, or first run: skep service rm {name}"
            ),
        ),
        (true, false) => (
            FindingCode::SecondWriter,
            "It would run the same program on the same data as a service of another stack. That corrupts a database: give it \
             its own directory or volume. If you have renamed the project, deploy it under its former name."
                .to_owned(),
        ),
        (false, true) => (FindingCode::SharedData, format!("It writes to the same data as {name}, which keeps running.")),
        (false, false) if is_same_program => {
            (FindingCode::SharedData, "It writes to the same data as a service of another stack.".to_owned())
        }
        (false, false) => return None,
    };
    Some(Finding::new(code, &new.spec.name, text))
}

/// Whether an edit of the stack's last file has dropped the other service and added this one, with the same program. That is a
/// rename, whatever else it changes.
fn takes_place_of(change: ServiceChange<'_>, new: &Service, other: &Service) -> bool {
    change.old.is_none()
        && new.spec.stack() == other.spec.stack()
        && new.spec.has_same_repository(&other.spec)
        && change.drops(other)
}

/// Whether the user has written down both. Docker's client sends the services of a file one by one, so nothing tells a second
/// service from a renamed one there, unless the other is just as new.
fn is_spelled_out(change: ServiceChange<'_>, new: &Service, other: &Service) -> bool {
    if let Some(names) = change.declared {
        return names.contains(&other.spec.name.as_str());
    }
    let file = new.spec.stack().and_then(|stack| change.after.stack_named(stack));
    let is_in_file = |service: &Service| {
        file.is_some_and(|file| file.spec.services.iter().any(|listed| listed.name == service.spec.name))
    };
    let [own, theirs] =
        [new, other].map(|service| BTreeSet::from_iter(&service.spec.task.container.environment));
    let is_first_release = other.spec_version == 1 && other.proven == 0;
    (is_in_file(new) && is_in_file(other)) || (own != theirs && is_first_release)
}

/// Whether both have written to one place before this change.
fn has_shared_data(before: &View, one: &Service, other: &Service) -> bool {
    let both = before.service(one.id).zip(before.service(other.id));
    both.is_some_and(|(one, other)| !places(one).is_disjoint(&places(other)))
}

/// Where a service writes for as long as it runs.
fn places(service: &Service) -> BTreeSet<String> {
    let spec = &service.spec;
    if spec.mode.is_job() || replicas(spec) == 0 {
        return BTreeSet::new();
    }
    let written = spec.data_writing_mounts().filter_map(Mount::place);
    written.filter_map(|place| spec.expand_for_slot(service.id, 1, &place)).collect()
}

/// How many tasks a service can have on one node. One that is stopped comes back with the next start.
fn replicas(spec: &ServiceSpec) -> u64 {
    match spec.mode.replicas() {
        Some(0) => spec.labels.get(STOPPED_LABEL).and_then(|count| count.parse().ok()).unwrap_or(0),
        count => count.unwrap_or(1),
    }
}

/// A volume or a written path that only the first slot has ever had, and that a second one is about to mount.
fn further_replicas(change: ServiceChange<'_>, new: &Service) -> Option<Finding> {
    let spec = &new.spec;
    if spec.mode.is_job() || replicas(spec) < 2 || change.old.is_some_and(|old| replicas(&old.spec) > 1) {
        return None;
    }
    let has_had = |slot: u32, volume: &str| change.before.slot_volume(&spec.name, slot, volume).is_some();
    let volumes = spec.written_volumes(new.id, 2).into_iter().map(|name| (format!("volume {name}"), name));
    let paths = [MountRole::ProjectPath, MountRole::HostPath]
        .into_iter()
        .flat_map(|role| spec.writable_paths(new.id, 2, spec, role))
        .map(|path| (path.clone(), directory_volume(&path)));
    let (place, _) = volumes.chain(paths).find(|(_, name)| has_had(1, name) && !has_had(2, name))?;
    let is_together = spec.keeps_replicas_together() && place.starts_with("volume");
    let others = if is_together { "" } else { " Those on other nodes each get their own." };
    let text = format!(
        "Replicas on one node would write to {place} at the same time, which ruins a database.{others}"
    );
    Some(Finding::new(FindingCode::SharedVolume, &spec.name, text))
}
