//! Finds tasks by what users call them.

use std::sync::Arc;

use skep_store::{FindError, View};

/// Finds a task by id, unique prefix of an id, or `service.slot`.
pub fn find_task<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<skep_model::Task>, FindError> {
    task_in_slot(view, reference).map_or_else(|| view.find_task(reference), Ok)
}

/// Finds a task by `service.slot`, or `service.node` for a global service. If there are several, the one that
/// should run comes first, then the newest.
pub fn task_in_slot<'a>(view: &'a View, reference: &str) -> Option<&'a Arc<skep_model::Task>> {
    let (service, place) = reference.rsplit_once('.')?;
    let service = view.service_named(service)?.id;
    let node = view.find_node(place).ok().map(|node| node.id);
    let slot = place.parse().unwrap_or(0);
    let tasks =
        view.slot_tasks(service, slot).filter(|task| slot != 0 || (node.is_some() && task.node == node));
    tasks.max_by_key(|task| (task.is_wanted(), task.meta.created_at))
}
