//! Finds the changes after which a service would start without data that it has written. The data itself stays on its node.

use std::collections::BTreeMap;
use std::path::Path;

use skep_model::{ImageName, Mount, Service, ServiceSpec, Volume, directory_volume};
use skep_plan::{serving_release, user_of};
use skep_store::View;

use super::change::{ServiceChange, is_lasting, runs_same_command};
use crate::project::was_of_stack;
use crate::{Finding, FindingCode};

/// The data that each service has, or had until it was removed.
pub(super) struct Records<'v>(BTreeMap<&'v str, Vec<&'v Volume>>);

impl<'v> Records<'v> {
    pub(super) fn of(view: &'v View, has_followed: &dyn Fn(&Volume) -> bool) -> Self {
        let mut by_service = BTreeMap::<_, Vec<&Volume>>::new();
        let counts =
            |record: &Volume| !record.is_left_behind() && !record.is_given_up() && !has_followed(record);
        for record in view.data_records().filter(|record| counts(record)) {
            by_service.entry(record.service.as_str()).or_default().push(record);
        }
        Self(by_service)
    }

    pub(super) fn of_service(&self, name: &str) -> impl Iterator<Item = &'v Volume> {
        self.0.get(name).into_iter().flatten().copied()
    }

    /// What this program has written in the stack, as a service that is gone and is not in the file. That is all that shows of a
    /// rename after `skep down`, or by Docker's client, which prunes first. Data with a name counts only if the new service has
    /// nothing but empty places.
    fn without_service(&self, change: ServiceChange<'_>, stack: &str, spec: &ServiceSpec) -> Vec<&'v Volume> {
        let view = change.before;
        let is_gone = |name: &str| {
            was_of_stack(view, name, stack)
                && view.service_named(name).is_none()
                && change.declared.is_none_or(|declared| !declared.contains(&name))
        };
        let is_known = |mount: &Mount| {
            let name =
                mount.bind_source().map(directory_volume).or_else(|| mount.place()).unwrap_or_default();
            view.volumes_named(name.split('/').next().unwrap_or_default(), None).next().is_some()
        };
        let starts_empty =
            spec.data_writing_mounts().next().is_some() && !spec.data_writing_mounts().any(is_known);
        let image = ImageName::split(&spec.task.container.image);
        let of_gone =
            self.0.iter().filter(|(name, _)| is_gone(name)).flat_map(|(_, records)| records).copied();
        of_gone
            .filter(|record| {
                (starts_empty || !record.target.is_empty())
                    && ImageName::split(&record.image).full_path() == image.full_path()
            })
            .collect()
    }
}

/// `records` reads all of them, so it is not called for a change that leaves the mounts alone.
pub(super) fn findings<'r>(
    change: ServiceChange<'_>,
    records: impl FnOnce() -> &'r Records<'r>,
) -> Vec<Finding> {
    let has_same_mounts =
        |old: &ServiceSpec, new: &ServiceSpec| old.task.container.mounts == new.task.container.mounts;
    let mut findings: Vec<Finding> = match (change.old, change.new) {
        (Some(old), Some(new)) if !has_same_mounts(&old.spec, &new.spec) => {
            let left =
                records().of_service(&old.spec.name).filter(|record| is_dropped(change, old, new, record));
            left.map(|record| lost(change.before, new, record)).collect()
        }
        (None, Some(new)) => of_new_service(change, new, records()),
        (Some(old), None) => {
            let anonymous = records().of_service(&old.spec.name).filter(|record| !record.target.is_empty());
            anonymous.map(left).collect()
        }
        _ => Vec::new(),
    };
    findings.dedup();
    findings
}

/// What only a release has had that has not worked does not count, so that it can be corrected or rolled back.
fn is_dropped(change: ServiceChange<'_>, old: &Service, new: &Service, record: &Volume) -> bool {
    let has_served =
        serving_release(change.before, old).is_none_or(|release| release.spec.shows(old.id, record));
    if !has_served || user_of(change.before, record).is_none() {
        return false;
    }
    let Some(shown) = old.spec.mount_of(old.id, record) else { return !new.spec.shows(new.id, record) };
    // Each subpath of a volume is a place of its own.
    let whole = |mount: &Mount| mount.place().map(|place| place.split('/').next().map(str::to_owned));
    let is_of_record =
        |mount: &&Mount| *mount == shown || (shown.host_path().is_none() && whole(mount) == whole(shown));
    let written = old.spec.task.container.mounts.iter().filter(|mount| !mount.read_only);
    written.filter(is_of_record).any(|mount| is_missed(change.after, mount, new))
}

/// Whether the new spec lacks the place of this mount. A mount that simply goes is not missed while another service writes there.
fn is_missed(after: &View, mount: &Mount, new: &Service) -> bool {
    let (place, mounts) = (mount.place(), &new.spec.task.container.mounts);
    let is_written_by_other = || {
        let mut written = after
            .services()
            .filter(|other| is_lasting(other))
            .flat_map(|other| other.spec.data_writing_mounts());
        written.any(|other| other.place() == place)
    };
    mounts.iter().all(|own| own.place() != place)
        && !new.spec.is_disposable(&mount.target)
        && (mounts.iter().any(|own| own.target == mount.target) || !is_written_by_other())
}

/// A service comes back after `skep down`, or takes the place of one that its file no longer has.
fn of_new_service(change: ServiceChange<'_>, new: &Service, records: &Records<'_>) -> Vec<Finding> {
    let (spec, after) = (&new.spec, change.after);
    let is_elsewhere = |record: &Volume| {
        let mut others = after.services().filter(|other| is_lasting(other) && !change.drops(other));
        others.any(|other| other.spec.mount_of(other.id, record).is_some())
    };
    let is_lost = |record: &&Volume| {
        let gets_anonymous = spec.name == record.service && spec.mode.is_global() == record.is_global();
        let is_there = after.node(record.node).is_some_and(|node| node.has_volume(&record.name));
        let is_gone = record.is_global() && !is_there;
        let is_shown = (gets_anonymous && spec.shows(new.id, record)) || is_elsewhere(record);
        !(is_gone || (is_shown && !lacks_subpath(after, new, record)) || spec.disposes_of(new.id, record))
    };
    let own = Vec::from_iter(records.of_service(&spec.name));
    if !own.is_empty() {
        // Another program has merely been given the same name.
        let is_same_program = |record: &&Volume| {
            let [one, other] =
                [&record.image, &spec.task.container.image].map(|image| ImageName::split(image));
            record.image.is_empty() || one.full_path() == other.full_path()
        };
        return own
            .into_iter()
            .filter(is_same_program)
            .filter(is_lost)
            .map(|record| lost(change.before, new, record))
            .collect();
    }
    let Some(stack) = spec.stack() else { return Vec::new() };
    let renamed = change.before.stack_services(stack).into_iter().filter(|other| {
        change.drops(other) && other.spec.has_same_repository(spec) && runs_same_command(&other.spec, spec)
    });
    // If several fit, the mounts tell which one it was.
    let (alike, others): (Vec<_>, Vec<_>) =
        renamed.partition(|other| other.spec.task.container.mounts == spec.task.container.mounts);
    let renamed = if alike.is_empty() { others } else { alike };
    let theirs = renamed.into_iter().flat_map(|other| records.of_service(&other.spec.name));
    let theirs = theirs.chain(records.without_service(change, stack, spec));
    theirs.filter(is_lost).map(|record| lost(change.before, new, record)).collect()
}

/// Whether the service mounts the record's volume, but no service has a part of it that was written.
fn lacks_subpath(after: &View, new: &Service, record: &Volume) -> bool {
    let is_mounted = |subpath: &str| {
        let place = Path::new(&record.name).join(subpath);
        let mut mounts = after.services().flat_map(|service| &service.spec.task.container.mounts);
        // The whole volume shows it at another path.
        mounts.any(|mount| mount.place().is_some_and(|own| own != record.name && place.starts_with(own)))
    };
    new.spec.mount_of(new.id, record).is_some() && !record.subpaths().all(is_mounted)
}

/// How an anonymous volume becomes the named one that a spec has in its place, or a new one. No container may have it meanwhile.
fn way_to_name(view: &View, spec: &ServiceSpec, record: &Volume) -> String {
    let Volume { name, target, service, .. } = record;
    let stop = spec
        .stack()
        .map_or_else(|| format!("skep service rm {service}"), |stack| format!("skep down {stack}"));
    let in_its_place = spec.named_volumes().find(|(mount, _)| Path::new(&mount.target) == Path::new(target));
    let Some(new) = in_its_place.map(|(_, volume)| &volume.name) else {
        let back = if *service == spec.name {
            String::new()
        } else {
            format!("name the service {service} again. Or ")
        };
        return format!(
            "{back}run \"{stop}\" and \"skep volume rename {name} NAME\", and mount the volume NAME at {target}"
        );
    };
    let is_taken = view.node(record.node).is_some_and(|node| node.has_volume(new));
    let make_room =
        if is_taken { format!(", \"skep volume rename {new} {new}-unused\"") } else { String::new() };
    format!("first run \"{stop}\"{make_room} and \"skep volume rename {name} {new}\"")
}

fn lost(view: &View, service: &Service, record: &Volume) -> Finding {
    let Volume { name, hostname, directory, target, .. } = record;
    let advice = match (target.is_empty(), directory.is_empty()) {
        (false, _) => way_to_name(view, &service.spec, record),
        (true, false) => "mount that path, or consent if you have copied it".to_owned(),
        (true, true) => format!(
            "mount it as before, or run \"skep down\" and give it the new name with \"skep volume rename {name} NAME\""
        ),
    };
    let text = format!(
        "It would start without the data that {} has in {}, which stays on {hostname}. To keep it, {advice}.",
        record.user_name(),
        record.place()
    );
    Finding::new(FindingCode::LostData, &service.spec.name, text)
}

/// A name leads back to other data, but an anonymous volume belongs to the name of its service.
fn left(record: &Volume) -> Finding {
    let Volume { service, name, hostname, target, .. } = record;
    let text = format!(
        "No task will see the data that {} has in {target}. It stays on {hostname}; to use it, give it a name with \"skep volume \
         rename {name} NAME\", and mount that.",
        record.user_name()
    );
    Finding::new(FindingCode::LeftData, service, text)
}
