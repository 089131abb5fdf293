//! Finds data that has no backup although its owner thinks so.

use skep_model::{Check, Finding, Mount, Service, Volume};
use skep_store::View;

use super::members::{Members, is_single_file};
use crate::volumes::{Slot, user_of};

/// The places that a service's `backup` does not cover. Beside a volume that is saved: anonymous ones, which no file shows, and all
/// others if its backup is empty.
pub fn unsaved_data(view: &View) -> Vec<Finding> {
    let of_services = view.services().filter_map(|service| undecided(service));
    // Only a node knows of the `VOLUME` in a global service's image.
    let records = view.data_records().filter(|record| !record.is_global() || !record.target.is_empty());
    records.filter_map(|record| unsaved(view, record)).chain(of_services).collect()
}

/// An earlier version, or another client, has deployed it without asking.
fn undecided(service: &Service) -> Option<Finding> {
    let places = Vec::from_iter(service.spec.undecided_mounts().filter_map(Mount::place)).join(", ");
    let name = &service.spec.name;
    let finding = Finding::warning(Check::Services, format!("what {name} writes to {places} is not backed up"))
        .cause("its backup does not cover that by itself, so the next deployment that changes the service needs consent")
        .fix("list its path in the container under the service's x-skep.backup_exclude, or under backup_include if it is a directory of the host");
    (!places.is_empty()).then(|| finding.at(name).about("undecided").advice())
}

fn unsaved(view: &View, record: &Volume) -> Option<Finding> {
    let service =
        view.service_named(&record.service).filter(|service| !service.spec.volume_policies.is_empty())?;
    let has_backups =
        |name: &String| Members::of(view, record.node, vec![name.clone()]).backup(name).is_some();
    if user_of(view, record).is_none()
        || has_backups(&record.name)
        || service.spec.excludes(service.id, record)
    {
        return None;
    }
    let (cause, fix) = if service.spec.policy_for_all_data().is_none() {
        let is_empty = |name: &String| {
            view.group_of(record.node, name)
                .and_then(|group| group.volume(name))
                .is_some_and(|volume| volume.backup.is_empty)
        };
        let slot = Slot::of_service(view, service, record.slot);
        let mut saved = slot.records().filter(|other| has_backups(&other.name)).peekable();
        let is_unseen = saved.peek().is_some() && !record.target.is_empty();
        let cause = match saved.find(|other| is_empty(&other.name)) {
            Some(empty) => format!(
                "the last backup of its volume {} is empty: is that mounted at the wrong path?",
                empty.name
            ),
            None if is_unseen => {
                "only its named volumes are saved: does its image keep the data here now?".to_owned()
            }
            None => return None,
        };
        (
            cause,
            "to save all its data, add \"x-skep: {backup: daily}\" to the service. For a cache, list the path under x-skep.disposable",
        )
    } else if record.is_global() {
        (
            "a global service has other data on each node".into(),
            "to accept that, list the path under its x-skep.backup_exclude",
        )
    } else if is_single_file(view, record) {
        ("it is a single file, and only directories are backed up".into(), "mount its directory instead")
    } else {
        return None;
    };
    let place =
        [&record.target, &record.directory].into_iter().find(|path| !path.is_empty()).unwrap_or(&record.name);
    let finding = Finding::warning(
        Check::Services,
        format!("{} has data in {place} that is not backed up", record.user_name()),
    );
    Some(
        finding
            .cause(cause)
            .fix(fix)
            .at(&record.name)
            .about(format!("unsaved-{}", record.user_name()))
            .advice(),
    )
}
