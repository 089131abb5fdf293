//! Says what a service's volumes have to do with its state.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Availability, NodeState, Service, Task, Timestamp, Volume};
use skep_store::View;

/// How long a service is marked after one of its slots has left its data behind.
const WARNED_FOR: Duration = Duration::from_secs(24 * 3600);

/// The records of the volumes that the service's wanted tasks mount, each with such a task.
fn records<'a>(
    view: &'a View,
    service: &'a Service,
) -> impl Iterator<Item = (&'a Arc<Task>, &'a Arc<Volume>)> {
    let spec = &service.spec;
    let tasks = (spec.has_named_volumes() || spec.keeps_data()).then(|| view.wanted_tasks(service.id));
    tasks.into_iter().flatten().flat_map(move |task| {
        let mounts = spec.data_mounts(service.id, task.slot, spec).into_iter();
        let named = mounts.filter_map(move |mount| view.slot_volume(&spec.name, task.slot, &mount.name));
        named.chain(view.anonymous_volumes(&spec.name, task.slot)).map(move |record| (task, record))
    })
}

/// When slots of the service left their data behind, and what users are told about it.
pub(super) fn moves(view: &View, service: &Service) -> Vec<(Timestamp, String)> {
    let mut all: Vec<_> = records(view, service)
        .filter_map(|(_, record)| Some((record.left.as_ref()?.at, record.warning()?)))
        .collect();
    all.sort();
    all.dedup();
    all
}

/// The latest of these, if it is recent.
pub(crate) fn left_behind(view: &View, service: &Service, now: Timestamp) -> Option<String> {
    moves(view, service).pop().filter(|(at, _)| now.since(*at) < WARNED_FOR).map(|(_, warning)| warning)
}

/// What the operator can do for a task that waits for the node with its data.
pub(super) fn way_out(view: &View, service: &Service) -> Option<String> {
    records(view, service).filter(|(task, _)| !task.is_given()).find_map(|(_, record)| {
        let (node, Volume { name, hostname: host, .. }) = (view.node(record.node)?, &**record);
        let group = view.group_of(record.node, name);
        let has_copy = group.is_some_and(|group| group.copies_of(name).next().is_some());
        let failed = group.filter(|it| it.draining).and_then(|it| it.operation.as_ref()).filter(|it| !it.error.is_empty());
        let is_saved = group.and_then(|group| group.volume(name)).is_some_and(|own| !own.backup.target.is_empty());
        match (node.status.state, node.spec.availability) {
            _ if group.is_some_and(|group| group.active().is_some()) => None,
            (NodeState::Ready, Availability::Drain) if let Some(last) = failed => Some(format!(
                "volume {name} could not be moved ({}), and the move is tried again. To start the task where it was: skep node \
                 update --availability active {host}",
                last.error
            )),
            (NodeState::Down, _) if has_copy => Some(format!(
                "the task starts when {host} is back and active. To start it from the newest copy: skep volume failover {name}"
            )),
            (NodeState::Down, _) if is_saved => Some(format!(
                "the task starts when {host} is back and active. To start it from the last backup: skep volume restore {name}"
            )),
            (NodeState::Down, Availability::Drain) => Some(format!(
                "the task starts when {host} is back and active. To start it elsewhere with an empty volume {name}: skep \
                 node rm {host}"
            )),
            (NodeState::Down, _) => Some(format!(
                "the task starts when {host} is back and active. To start it elsewhere with an empty volume {name}: skep \
                 node update --availability drain {host}"
            )),
            (_, Availability::Drain | Availability::Pause) => Some(format!(
                "the task waits for volume {name} until you run: skep node update --availability active {host}"
            )),
            _ => None,
        }
    })
}
