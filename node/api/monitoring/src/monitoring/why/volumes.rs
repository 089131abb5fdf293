//! Says what a service's volumes have to do with its state.

use skep_manager::fits_elsewhere;
use skep_manager::groups::usable_copies;
use skep_manager::health::volume_records;
use skep_model::{Availability, NodeState, Service, Volume};
use skep_store::View;

/// What the operator can do for a task that waits for the node with its data.
pub(super) fn way_out(view: &View, service: &Service) -> Option<String> {
    volume_records(view, service).filter(|(task, _)| !task.is_assigned()).find_map(|(_, record)| {
        let (node, Volume { name, hostname: host, .. }) = (view.node(record.node)?, &**record);
        let (group, give_up) = (view.group_of(record.node, name), record.command_to_give_up());
        let has_copy = group.is_some_and(|group| usable_copies(view, group, name).next().is_some());
        let failed = group.filter(|it| it.draining).and_then(|it| it.operation.as_ref()).filter(|it| !it.error.is_empty());
        let backup = group.and_then(|group| group.volume(name)).map(|volume| &volume.backup);
        let is_saved = backup.is_some_and(|backup| !backup.target.is_empty());
        match (node.status.state, node.spec.availability) {
            _ if group.is_some_and(|group| group.active().is_some()) => None,
            // To give up its data would start nothing.
            (NodeState::Down, _) if !service.spec.task.placement.constraints.is_empty() && !fits_elsewhere(view, &service.spec, node) => {
                Some(format!("the task starts when {host} is back and active. Its constraints allow no other node"))
            }
            (NodeState::Ready, Availability::Drain) if let Some(last) = failed => Some(format!(
                "volume {name} could not be moved ({}), and the move is tried again. To start the task where it was: skep node \
                 update --availability active {host}",
                last.error
            )),
            (NodeState::Down, _) if has_copy => Some(format!(
                "the task starts when {host} is back and active. To start it from the newest copy: skep volume failover {name}"
            )),
            (NodeState::Down, _) if backup.is_some_and(|backup| backup.is_dump) => Some(format!(
                "the task starts when {host} is back and active. To start it elsewhere without the data of volume {name}: \
                 {give_up}. Then load its last dump with: skep backup cat"
            )),
            (NodeState::Down, _) if is_saved => Some(format!(
                "the task starts when {host} is back and active. To start it from the last backup: skep volume restore {name}"
            )),
            (NodeState::Down, _) => Some(format!(
                "the task starts when {host} is back and active. To start it elsewhere without the data in {}: {give_up}",
                record.place()
            )),
            (_, Availability::Drain | Availability::Pause) => Some(format!(
                "the task waits for {} until you run: skep node update --availability active {host}. If that is only a cache, list \
                 its path under x-skep.disposable",
                record.place()
            )),
            _ => None,
        }
    })
}
