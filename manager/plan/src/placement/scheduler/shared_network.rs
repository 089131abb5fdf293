//! Keeps a service and those that share its network namespace on the same nodes.
//!
//! The owner is placed first, on a node that suits all of them. Each of the others then follows it, slot by slot.

use std::borrow::Cow;
use std::sync::Arc;

use skep_model::{ServiceSpec, Task, TaskError};
use skep_store::View;

use super::binding::BoundSlot;
use super::group::{Group, hostname};
use super::node_set::NodeSet;
use super::refusals::Refusals;
use super::volumes::Home;
use crate::eviction::shared_network::offers_network;

/// The spec with the constraints of the services that share its network. It is borrowed if there are none.
pub(super) fn with_sharers<'v>(view: &View, spec: &'v ServiceSpec) -> Cow<'v, ServiceSpec> {
    let mut together = Cow::Borrowed(spec);
    for sharer in view.network_sharers(&spec.name) {
        let constraints = sharer.spec.task.placement.constraints.iter().cloned();
        together.to_mut().task.placement.constraints.extend(constraints);
    }
    together
}

/// The task whose network namespace this one is to share; none if it has a network of its own.
///
/// # Errors
/// Why it has to wait.
pub(super) fn owner_of<'v>(view: &'v View, task: &Task) -> Result<Option<&'v Arc<Task>>, TaskError> {
    let Some(name) = view.task_spec(task).map(|spec| &spec.task.network_of).filter(|name| !name.is_empty())
    else {
        return Ok(None);
    };
    let service =
        view.service_named(name).ok_or_else(|| TaskError::DependencyMissing { service: name.clone() })?;
    let offered = |owner: &&Arc<Task>| owner.service == service.id && offers_network(owner);
    let newest = |owner: &&Arc<Task>| (owner.meta.created_at, owner.id);
    let index = task.slot.saturating_sub(1) as usize;
    let found = match task.node {
        Some(node) => view.node_tasks(node).filter(offered).max_by_key(newest),
        // Slots need not be numbered without gaps, and a global service has only slot 0.
        None if !view.slot_tasks(service.id, task.slot).any(|owner| owner.is_wanted()) => {
            let count = view.wanted_entries(service.id).count().max(1);
            view.wanted_tasks(service.id).nth(index % count).filter(offered)
        }
        None => view.slot_tasks(service.id, task.slot).filter(offered).max_by_key(newest),
    };
    found.map(Some).ok_or_else(|| TaskError::WaitingForSharedNetwork {
        service: name.clone(),
        on_node: task.node.is_some(),
    })
}

impl Group {
    /// Checks the node of the task whose network namespace this one is to share, and returns its position.
    pub(super) fn follow(
        &self,
        nodes: &mut NodeSet<'_>,
        owner: &Task,
        home: Option<Home>,
    ) -> Result<usize, TaskError> {
        let view = nodes.view;
        let name = view.task_spec(owner).map_or("", |spec| &spec.name);
        let position = owner.node.and_then(|node| nodes.position(node)).ok_or_else(Refusals::default)?;
        let owner_node = owner.node;
        let owner = name.to_owned();
        let host = hostname(nodes, position).to_owned();
        if let Some((home, _)) = home.filter(|home| Some(home.0) != owner_node) {
            let volume_host =
                view.node(home).map(|node| node.description.hostname.clone()).unwrap_or_default();
            return Err(TaskError::SharedNetworkElsewhere { owner, host, volume_host });
        }
        match self.refusal(nodes, position) {
            None => Ok(position),
            Some(refusal) => {
                Err(TaskError::SharedNetworkUnsuitable { owner, host, refusal: refusal.to_string() })
            }
        }
    }

    /// The node that has the volumes of a task that is to share this one's network.
    pub(super) fn home_of_sharers(&mut self, nodes: &mut NodeSet<'_>, task: &Task) -> Option<Home> {
        let view = nodes.view;
        let sharers = view.network_sharers(&view.task_spec(task)?.name);
        let mut tasks = sharers
            .filter_map(|sharer| view.slot_tasks(sharer.id, task.slot).find(|other| other.is_wanted()));
        tasks.find_map(|sharer| {
            let bound = BoundSlot::of(view, sharer)?;
            // A copy of which nothing is recorded belongs to the first slot.
            bound
                .home(view)
                .ok()?
                .or_else(|| if task.slot == 1 { self.next_copy(nodes, &bound.slot.mounts) } else { None })
        })
    }
}
