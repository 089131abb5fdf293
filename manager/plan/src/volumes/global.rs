//! The data of global services.
//!
//! Their tasks never change nodes, so their records bind nothing. They say whose the data is, and outlast the service with the
//! image that has worked with it and the name that it had in the project.

use skep_model::{BindingRule, ImageName, Node, NodeVolume, Service, TaskId, Timestamp, Volume};
use skep_store::View;

use super::slot::{new_record, service_of};

/// The named volumes and paths in which the service may have data. Empty unless it is global and keeps its data.
fn named_places(service: &Service) -> Vec<String> {
    let spec = &service.spec;
    if !spec.mode.is_global() || !spec.keeps_data() {
        return Vec::new();
    }
    let mounts = spec.data_mounts(service.id, 0, spec).into_iter();
    mounts.filter(|mount| mount.binding != BindingRule::WithWriter).map(|mount| mount.name).collect()
}

fn keeps_anonymous_volume(service: &Service, target: &str) -> bool {
    let spec = &service.spec;
    spec.mode.is_global()
        && spec.keeps_anonymous_volumes()
        && !spec.hides_anonymous_volume(target)
        && !spec.is_disposable(target)
}

/// Whether the service still mounts the data of this record of its own.
pub(super) fn uses(service: &Service, record: &Volume) -> bool {
    named_places(service).contains(&record.name)
        || (!record.target.is_empty() && keeps_anonymous_volume(service, &record.target))
}

fn written_volumes(node: &Node) -> impl Iterator<Item = &NodeVolume> {
    node.description.data.iter().flat_map(|data| &data.volumes).filter(|volume| !volume.dispensable)
}

/// Whether a global service keeps an anonymous volume on this node that has been written. This holds before it has a record.
pub(crate) fn has_written_anonymous(service: &Service, node: &Node) -> bool {
    let mut owners = written_volumes(node).filter_map(|volume| volume.owner.as_ref());
    owners.any(|owner| {
        owner.slot == 0
            && owner.service == service.spec.name
            && keeps_anonymous_volume(service, &owner.target)
    })
}

/// The records that are missing for the named volumes and paths of a service.
pub(super) fn unrecorded_places(view: &View, service: &Service, now: Timestamp) -> Vec<Volume> {
    let places = named_places(service);
    if places.is_empty() {
        return Vec::new();
    }
    let mut records = Vec::new();
    for node in view.wanted_tasks(service.id).filter_map(|task| view.node(task.node?)) {
        let written = written_volumes(node).filter(|volume| places.contains(&volume.name));
        records.extend(written.filter_map(|volume| unrecorded(view, &service.spec.name, node, volume, now)));
    }
    records
}

/// The records that are missing for the anonymous volumes of a node. Their services may have been removed meanwhile.
pub(super) fn unrecorded_anonymous(view: &View, node: &Node, now: Timestamp) -> Vec<Volume> {
    let records = written_volumes(node).filter_map(|volume| {
        let owner = volume.owner.as_ref().filter(|owner| owner.slot == 0)?;
        Some(Volume { target: owner.target.clone(), ..unrecorded(view, &owner.service, node, volume, now)? })
    });
    records.collect()
}

fn unrecorded(
    view: &View,
    service: &str,
    node: &Node,
    volume: &NodeVolume,
    now: Timestamp,
) -> Option<Volume> {
    view.global_volume(service, node.id, &volume.name).is_none().then(|| Volume {
        id: Volume::global_id_of(service, node.id, &volume.name),
        data: volume.id,
        directory: volume.directory.clone(),
        ..new_record(service, 0, &volume.name, node, TaskId::new(0), now)
    })
}

/// The record as it should be; none if it is of no use any more. A volume that is merely absent may be on a missing disk.
pub(super) fn revised(view: &View, record: &Volume) -> Option<Volume> {
    let node = view.node(record.node)?;
    if is_taken_over(view, record) {
        return None;
    }
    let next = Volume { hostname: node.description.hostname.clone(), ..record.clone() };
    match node.volume(&record.name) {
        Some(volume) if volume.id == record.data => Some(next),
        Some(other) => {
            view.service_named(&record.service).filter(|service| uses(service, record))?;
            Some(Volume { data: other.id, directory: other.directory.clone(), ..next })
        }
        None => {
            let is_removed = node.description.data.iter().any(|data| data.removed.contains(&record.data));
            let is_renamed = written_volumes(node).any(|volume| volume.id == record.data);
            (!is_removed && !is_renamed).then_some(next)
        }
    }
}

/// Whether the record's service has been removed, and another one runs the same program on its data, as after a rename. The
/// image in this record would then get out of date.
fn is_taken_over(view: &View, record: &Volume) -> bool {
    // The node says whose an anonymous volume is, so that record would come back.
    if service_of(view, record).is_some() || !record.target.is_empty() {
        return false;
    }
    let services = view.specs_on_node(record.node).filter_map(|(id, ..)| view.service(id));
    let global =
        services.filter_map(|service| view.global_volume(&service.spec.name, record.node, &record.name));
    global.chain(view.volumes_named(&record.name, Some(record.node))).any(|other| {
        service_of(view, other).is_some()
            && (record.stack.is_empty() || other.stack == record.stack)
            && ImageName::split(&other.image).repository == ImageName::split(&record.image).repository
    })
}
