//! Finds data that has no backup although its owner thinks so.

use skep_model::{Check, Finding, Volume};
use skep_store::View;

use super::members::{Members, is_single_file};
use crate::volumes::{Slot, user_of};

/// The places that a service's `backup` cannot cover, and those beside a volume whose backup is empty.
pub fn unsaved_data(view: &View) -> Vec<Finding> {
    view.volumes().filter_map(|record| unsaved(view, record)).collect()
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
        let empty = slot.records().find(|other| is_empty(&other.name) && has_backups(&other.name))?;
        (
            format!(
                "the last backup of its volume {} is empty: is that mounted at the wrong path?",
                empty.name
            ),
            "to save all its data, add \"x-skep: {backup: daily}\" to the service",
        )
    } else if is_single_file(view, record) {
        ("it is a single file, and only directories are backed up".into(), "mount its directory instead")
    } else {
        (
            "it is a path of the host that is not part of the project".into(),
            "list its path in the container under the service's x-skep.backup_include or x-skep.backup_exclude",
        )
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
