//! Tells which services have data that a newer image could convert, and which image has last worked with it.

use std::path::PathBuf;

use skep_model::{ImageReference, Mount, NodeId, ServiceSpec, Volume};
use skep_plan::user_of;
use skep_store::View;

use super::request::ProjectState;

/// The data that the swarm knows of, also of services that have been removed. That of a global service goes with its node.
pub(crate) fn records(view: &View) -> impl Iterator<Item = &Volume> {
    let exists = |record: &&Volume| {
        let is_on_node = || view.node(record.node).is_some_and(|node| node.has_volume(&record.name));
        !record.is_given_up() && (!record.is_global() || is_on_node())
    };
    view.data_records().map(AsRef::as_ref).filter(exists)
}

pub(crate) fn has_data(view: &View, spec: &ServiceSpec) -> bool {
    // The swarm records anonymous volumes and all other paths as soon as they are written.
    let is_unnamed = |record: &Volume| {
        !record.is_left_behind()
            && (!record.target.is_empty()
                || (!record.directory.is_empty() && user_of(view, record).is_some()))
    };
    written_places(spec).next().is_some()
        || records(view).any(|record| record.service == spec.name && is_unnamed(record))
}

/// The image with this tag that has last worked with the service's data.
pub(super) fn image_of(state: &ProjectState<'_>, spec: &ServiceSpec, tag: &str) -> Option<String> {
    let view = state.view;
    // Services that have shared a volume and an image leave one record.
    let is_mounted = |record: &&Volume| {
        written_places(spec).any(|place| {
            place.starts_with(&record.name)
                || (!record.directory.is_empty() && place.starts_with(&record.directory))
        }) || state.project.followers_of(record).any(|service| service == spec.name)
    };
    let own = records(view).filter(|record| record.service == spec.name);
    let record = own
        .chain(records(view).filter(is_mounted))
        .find(|record| ImageReference::is_pin_of(&record.image, tag))?;
    Some(record.image.clone())
}

pub(super) fn is_recorded(view: &View, spec: &ServiceSpec) -> bool {
    records(view).any(|record| record.service == spec.name)
}

/// Whether another node has the service's data. This node's image may then be older than the one that has written it.
pub(super) fn is_elsewhere(view: &View, spec: &ServiceSpec, node: Option<NodeId>) -> bool {
    records(view).any(|record| record.service == spec.name && Some(record.node) != node)
}

/// A global service's paths count too, although they need not hold its tasks to their nodes.
fn written_places(spec: &ServiceSpec) -> impl Iterator<Item = PathBuf> {
    spec.data_writing_mounts().filter_map(Mount::place).map(PathBuf::from)
}

#[cfg(test)]
mod tests {
    use skep_model::{KEEP_DATA_LABEL, MountKind, ServiceMode, VolumeMount};
    use skep_store::Store;

    use super::*;

    fn mounting(kind: MountKind, read_only: bool) -> ServiceSpec {
        let mut spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        spec.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
        spec.task.container.mounts.push(Mount { target: "/rows".into(), kind, read_only });
        spec
    }

    #[test]
    fn data_is_what_a_task_may_write_outside_the_hosts_own_directories() {
        let volume =
            |name: &str| MountKind::Volume(VolumeMount { name: name.into(), ..VolumeMount::default() });
        let view = Store::default().view();
        for (kind, read_only, expected) in [
            (volume("rows"), false, true),
            (volume("rows"), true, false),
            (volume(""), false, false),
            (MountKind::bind("/srv/pg"), false, true),
            (MountKind::bind("/var/run/docker.sock"), false, false),
        ] {
            let spec = mounting(kind, read_only);
            assert_eq!(has_data(&view, &spec), expected, "{:?}", spec.task.container.mounts);
        }
    }

    #[test]
    fn the_paths_of_a_global_service_and_of_a_project_in_etc_count_too() {
        let mut spec = mounting(MountKind::bind("/etc/shop/rows"), false);
        spec.mode = ServiceMode::Global;
        spec.labels.clear();
        spec.note_relative_path("/etc/shop/rows", "./rows");
        assert!(has_data(&Store::default().view(), &spec));
        spec.labels.insert(KEEP_DATA_LABEL.into(), "false".into());
        assert!(!has_data(&Store::default().view(), &spec));
    }
}
