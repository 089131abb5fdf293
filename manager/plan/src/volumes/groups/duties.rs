//! Collects what one node has to do for all groups.

use skep_model::{
    AdoptedTask, Content, HOME_LABEL, InboundVolumes, KEEP_DATA_LABEL, MountRole, NeededImage, NodeId,
    OperationKind, OrderReport, Service, ServiceSpec, TaskState, VolumeCopy, VolumeDuties, VolumeGroup,
    VolumeGroupId, VolumeOrder, VolumeStep, directory_volume,
};
use skep_store::View;

use super::holders::{expendable_up_to, judge_copies, newer_copy, unfit_for_backup};
use super::members::{Members, tasks_using};
use super::needed_paths;
use crate::rollout::release::version_for_replacement;
use crate::volumes::task_data;

/// The node's orders, and what it has to keep. `login` gives a service's login for an image.
pub fn duties(view: &View, node: NodeId, login: fn(&Service, &str) -> Content) -> VolumeDuties {
    let mut duties = VolumeDuties { adopted: adopted(view, node), ..VolumeDuties::default() };
    duties.copies.extend(inherited_copies(view, node));
    for group in view.volume_groups().filter(|group| group.nodes().any(|involved| involved == node)) {
        // The order may have been given before the node came back with an old disk.
        let orders = group.orders().filter(|order| match order.step {
            VolumeStep::Copy => newer_copy(view, group).is_none(),
            VolumeStep::Backup => unfit_for_backup(view, group).is_none(),
            _ => true,
        });
        let open =
            orders.filter(|order| order.node == node && order.step != VolumeStep::Stop && !order.report.done);
        // Without the progress, so that the node's own reports are no news to it.
        duties.orders.extend(open.map(|order| VolumeOrder {
            report: OrderReport::default(),
            paths: needed_paths::of_order(view, group, order),
            ..order.clone()
        }));
        let operation = group.active();
        if group.node == node
            && (group.order.is_some() || Members::of(view, node, group.names()).has_policy())
        {
            duties.snapshots.push(group.id);
        }
        duties
            .operations
            .extend(operation.filter(|operation| operation.to == node).map(|operation| operation.id));
        let merged = group.merged.iter().filter(|part| part.copies.iter().any(|copy| copy.node == node));
        duties.copies.extend(merged.map(|part| part.id));
        let is_destination = operation
            .is_some_and(|operation| operation.to == node && operation.kind != OperationKind::Restore);
        if !is_destination && !group.copies.iter().any(|copy| copy.node == node) {
            continue;
        }
        duties.copies.push(group.id);
        // The node reports a new copy only a moment later.
        let recorded =
            group.copies.iter().filter(|copy| copy.node == node).flat_map(|copy| &copy.generations);
        duties.expendable.extend(recorded.filter_map(|held| expendable_up_to(view, Some(group.node), *held)));
        // From the start of a failover on, the old node cannot change a copy any more.
        let accepts = match operation {
            Some(operation) => {
                is_destination
                    && operation.kind == OperationKind::Move
                    && group.step() != Some(VolumeStep::Promote)
            }
            None => true,
        };
        if !accepts {
            continue;
        }
        let sending =
            group.orders().find(|order| order.to.contains(&node)).map(|order| order.volumes.clone());
        let plain = group.volumes.iter().filter(|volume| volume.directory.is_empty());
        duties.inbound.push(InboundVolumes {
            group: group.id,
            from: group.node,
            volumes: sending.unwrap_or_else(|| plain.map(|volume| volume.name.clone()).collect()),
            images: if is_destination { images(view, group, login) } else { Vec::new() },
            paths: if is_destination { needed_paths::of_tasks(view, group, node) } else { Vec::new() },
        });
    }
    if let Some(node) = view.node(node) {
        judge_copies(view, node, &mut duties);
    }
    duties
}

/// The copies that the node's host got before it left the swarm, until the planner has counted them for the new node.
fn inherited_copies(view: &View, node: NodeId) -> impl Iterator<Item = VolumeGroupId> {
    let host = move |id| view.node(id).map(|node| node.description.host_id).filter(|host| *host != 0);
    let is_inherited =
        move |copy: &VolumeCopy| copy.node != node && host(node).is_some() && host(copy.node) == host(node);
    let parts = view.volume_groups().flat_map(|group| {
        group.merged.iter().map(|part| (part.id, &part.copies)).chain([(group.id, &group.copies)])
    });
    parts.filter(move |(_, copies)| copies.iter().any(is_inherited)).map(|(id, _)| id)
}

/// What the successors of the running tasks need.
fn images(view: &View, group: &VolumeGroup, login: fn(&Service, &str) -> Content) -> Vec<NeededImage> {
    let users = tasks_using(view, group.node, &group.names()).into_iter();
    let running =
        users.filter(|task| (task.desired, task.status.state) == (TaskState::Running, TaskState::Running));
    let needed = running.filter_map(|task| {
        let service = view.service(task.service)?;
        let container =
            &view.release(service.id, version_for_replacement(view, service, task))?.spec.task.container;
        Some(NeededImage {
            name: container.image.clone(),
            pull: container.pull,
            registry_login: login(service, &container.image),
        })
    });
    needed.collect()
}

/// The node's tasks that were made before their service kept all the data that it keeps now: before it began to keep any, or
/// by a version that watched fewer places. A service also gets backups without new tasks.
fn adopted(view: &View, node: NodeId) -> Vec<AdoptedTask> {
    let mut all = Vec::new();
    for (id, version, _) in view.specs_on_node(node) {
        let Some(service) = view.service(id).filter(|service| service.spec.keeps_data()) else { continue };
        let (current, label) = (&service.spec, service.spec.labels.get(KEEP_DATA_LABEL));
        let kept_less = |spec: &ServiceSpec| {
            spec.labels.get(KEEP_DATA_LABEL) != label
                || (label.is_some() && spec.is_placed_by_data() && !spec.labels.contains_key(HOME_LABEL))
        };
        let is_unreported =
            |path: &String| view.node(node).is_some_and(|node| !node.has_volume(&directory_volume(path)));
        let mut paths = current.saved_paths(id, 1, current);
        if label.is_none() {
            paths.extend(current.writable_paths(id, 1, current, MountRole::HostPath));
        }
        let has_unwatched_path = paths.iter().any(is_unreported);
        if has_unwatched_path || view.release(id, version).is_some_and(|release| kept_less(&release.spec)) {
            let tasks =
                view.node_tasks(node).filter(|task| (task.service, task.spec_version) == (id, version));
            all.extend(tasks.filter(|task| !task.status.state.is_ended()).map(|task| AdoptedTask {
                task: task.id,
                service: service.spec.name.clone(),
                slot: task.slot,
                data: task_data(view, task),
            }));
        }
    }
    all
}
