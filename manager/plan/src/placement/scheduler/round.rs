//! Collects the decisions of one run of the scheduler.

use std::borrow::Cow;
use std::sync::Arc;

use skep_model::{
    Change, GenericResource, NetworkId, NetworkMode, NodeId, Object, ServiceId, ServiceSpec, Task, TaskError,
    TaskMessage, TaskNetwork, TaskState, TaskStatus, Timestamp,
};
use skep_store::{View, waiting_mark};

use super::binding::{Binder, BoundSlot};
use super::dependencies;
use super::group::Group;
use super::node_set::NodeSet;
use super::refusals::{Refusals, say_the_same};
use super::shared_network::{owner_of, with_sharers};
use crate::placement::allocator::{Addresses, prepared_node, static_places};
use crate::restarts::comeback::DependencyWait;
use crate::rollout::release::lost_run;
use crate::rounds::reconciler::Plan;
use crate::rounds::reconciler::ROUND_OBJECTS_MAX;
use crate::volumes::stopping_writer;

/// One version of a service's spec for which tasks are waiting.
pub(super) struct WaitingSpec<'v> {
    pub(super) service: ServiceId,
    pub(super) version: u64,
    pub(super) spec: &'v ServiceSpec,
}

/// The decisions made so far.
pub(super) struct Round<'v> {
    nodes: NodeSet<'v>,
    addresses: Addresses<'v>,
    now: Timestamp,
    /// Each assignment with the records of its volumes.
    placed: Vec<Vec<Change>>,
    refused: Vec<Change>,
    binder: Binder<'v>,
    /// Holds the time of the next plan.
    plan: Plan,
}

impl<'v> Round<'v> {
    pub(super) fn new(view: &'v View, now: Timestamp) -> Self {
        Self {
            nodes: NodeSet::new(view),
            addresses: Addresses::new(view, now),
            now,
            placed: Vec::new(),
            refused: Vec::new(),
            binder: Binder::new(view, now),
            plan: Plan::default(),
        }
    }

    /// Places the tasks of one service and spec, or records why this is not possible.
    pub(super) fn plan(&mut self, waiting: WaitingSpec<'v>) {
        if self.is_full() {
            return;
        }
        let view = self.nodes.view;
        let together = with_sharers(view, waiting.spec);
        let shares_network = matches!(together, Cow::Owned(_)) || !waiting.spec.task.network_of.is_empty();
        let mut group = Group::new(&self.nodes, waiting.service, waiting.version, &together, self.now);
        if let Some(error) =
            dependencies::unmet_dependency(view, waiting.service, waiting.version, waiting.spec)
        {
            group.block(error);
        }
        let networks = networks_of(view, waiting.service, waiting.spec);
        let marks = view.waiting_marks(waiting.service, waiting.version);
        let of_mark = |mark| view.waiting_for(waiting.service, waiting.version, mark);
        let may_have_data = waiting.spec.has_named_volumes()
            || view.owner(waiting.service).is_some_and(|owner| {
                crate::volumes::may_have_data(view, &owner.spec) || owner.spec.home().is_some()
            });
        if (may_have_data || shares_network) && group.blocked().is_none() {
            // Tasks whose volume already exists on a node come first, so that no other task takes their
            // place. Each has its own reason for waiting.
            let (homed, new): (Vec<&Arc<Task>>, Vec<&Arc<Task>>) =
                marks.flat_map(of_mark).partition(|task| {
                    BoundSlot::of(view, task).is_some_and(|bound| bound.home(view) != Ok(None))
                });
            return self.place_all(&mut group, &networks, None, homed.into_iter().chain(new));
        }
        for mark in marks {
            self.place_all(&mut group, &networks, Some(mark), of_mark(mark));
        }
    }

    /// Places tasks until no more can be placed. Tasks with the same `mark` wait for the same reason. As soon
    /// as one of them still waits for it, the rest need no new message.
    fn place_all(
        &mut self,
        group: &mut Group,
        networks: &[NetworkId],
        mark: Option<u32>,
        tasks: impl Iterator<Item = &'v Arc<Task>>,
    ) {
        for task in tasks {
            if self.is_full() {
                return;
            }
            let bound = BoundSlot::of(self.nodes.view, task);
            if bound.as_ref().is_some_and(|bound| self.binder.must_wait_for_next_run(task, bound)) {
                continue;
            }
            match self.place(group, networks, task, bound.as_ref()) {
                Ok(placed) => self.placed.push(placed),
                Err(error) if task.node.is_none() && mark == Some(waiting_mark(&error)) => return,
                Err(_) if self.refused.len() >= ROUND_OBJECTS_MAX => return,
                Err(error) => {
                    let claims = bound.map(|bound| self.binder.claim(task, &bound)).unwrap_or_default();
                    self.refused.extend(claims.into_iter().chain(refused(task, &error)));
                }
            }
        }
    }

    /// Gives one task its node and addresses, and binds its slot to the data there. The error says why the task has to wait.
    fn place(
        &mut self,
        group: &mut Group,
        networks: &[NetworkId],
        task: &Task,
        bound: Option<&BoundSlot<'v>>,
    ) -> Result<Vec<Change>, TaskError> {
        if let Some(error) = group.blocked() {
            return Err(error.clone());
        }
        let view = self.nodes.view;
        let home = bound.map(|bound| self.binder.home(bound)).transpose()?.flatten();
        // With data on that node, it has a better reason to wait.
        if home.is_none()
            && let Some(error) = lost_run(view, task)
        {
            return Err(error);
        }
        if let Some(wait) = DependencyWait::of(view, task, self.now) {
            self.plan.wake(wait.until);
            return Err(wait.reason);
        }
        let owner = owner_of(view, task)?;
        let position = match (task.node, owner, home) {
            (Some(node), _, Some((home, name))) if home != node => {
                return Err(TaskError::VolumeElsewhere { volume: name });
            }
            (Some(node), ..) => group.check(&mut self.nodes, node)?,
            (None, Some(owner), home) => {
                let beside = owner.node.filter(|node| home.as_ref().is_none_or(|(home, _)| home == node));
                match beside.and_then(|node| group.drained_home(&mut self.nodes, owner, node)) {
                    Some(position) => position,
                    None => group.follow(&mut self.nodes, owner, home)?,
                }
            }
            (None, None, Some(home)) => match group.drained_home(&mut self.nodes, task, home.0) {
                Some(position) => position,
                None => group.send_home(&mut self.nodes, home)?,
            },
            (None, None, None) => self.position(group, task, bound)?,
        };
        let chosen = self.nodes.all.get(position).ok_or_else(Refusals::default)?.node;
        // A task that is only to get ready is held back by the restart supervisor.
        let writer =
            || if task.desired > TaskState::Ready { stopping_writer(view, task, chosen.id) } else { None };
        if let Some(reason) = bound.and_then(|bound| self.binder.obstacle(bound, chosen).or_else(writer)) {
            return Err(reason);
        }
        // The first release stored waiting tasks with their addresses, which they keep.
        let places = if !task.networks.is_empty() {
            task.networks.clone()
        } else if self.stays_local(group, networks) {
            Box::default()
        } else {
            self.allocate_addresses(group, networks, task)?
        };
        let (node, generic) = group.take(&mut self.nodes, position).ok_or_else(Refusals::default)?;
        let network_of = owner.map(|owner| Box::new(owner.id));
        let placed = Task { network_of, ..assigned(task, node, generic, places, self.now) };
        let mut changes = vec![Change::Update(placed.into())];
        if let Some(bound) = bound {
            changes.extend(self.binder.bind(task, bound, chosen));
        }
        Ok(changes)
    }

    /// Whether the task goes without an address on the ingress network, whose last addresses are kept for
    /// published ports. Its node then gives it one of its own.
    fn stays_local(&self, group: &Group, networks: &[NetworkId]) -> bool {
        !group.requirements.is_reached && networks.iter().all(|network| self.addresses.is_scarce(*network))
    }

    /// Chooses the node for a task that is bound to none, and returns its position.
    fn position(
        &mut self,
        group: &mut Group,
        task: &Task,
        bound: Option<&BoundSlot<'v>>,
    ) -> Result<usize, TaskError> {
        let fixed = match (group.home_of_sharers(&mut self.nodes, task), bound) {
            (Some(home), _) => Some(group.send_home(&mut self.nodes, home)?),
            (None, Some(bound)) => self.binder.first_position(group, &mut self.nodes, task, &bound.slot)?,
            (None, None) => None,
        };
        let prepared = prepared_node(self.nodes.view, task);
        if let Some(position) = fixed.or_else(|| group.check(&mut self.nodes, prepared?).ok()) {
            group.forget_tree();
            return Ok(position);
        }
        // If one task without a fixed node could not be placed, the same is true for the others.
        match group.refused() {
            Some(error) => Err(error.clone()),
            None => group.choose(&mut self.nodes),
        }
    }

    /// Allocates an address on each network. This happens together with the choice of the node, so that a
    /// task without a suitable node uses no address.
    fn allocate_addresses(
        &mut self,
        group: &mut Group,
        networks: &[NetworkId],
        task: &Task,
    ) -> Result<Box<[TaskNetwork]>, TaskError> {
        let mut places = static_places(self.nodes.view, task)?;
        places.iter().try_for_each(|place| self.addresses.claim(task, *place))?;
        let dynamic = Vec::from_iter(
            networks.iter().copied().filter(|id| places.iter().all(|place| place.network != *id)),
        );
        match self.addresses.take_all(&dynamic) {
            Ok(taken) => {
                places.extend(
                    dynamic.into_iter().zip(taken).map(|(network, address)| TaskNetwork { network, address }),
                );
                places.sort_by_key(|place| networks.iter().position(|id| *id == place.network));
                Ok(places.into())
            }
            Err((network, shortage)) => {
                shortage.wake(&mut self.plan);
                let error = shortage.error(self.addresses.name(network));
                group.block(error.clone());
                Err(error)
            }
        }
    }

    fn is_full(&self) -> bool {
        self.placed.len() >= ROUND_OBJECTS_MAX
    }

    /// Returns the placements first, then the reasons, limited to what one round can write.
    pub(super) fn into_plan(self) -> Plan {
        let mut plan = self.plan;
        let groups = self.placed.into_iter().chain(self.refused.into_iter().map(|change| vec![change]));
        for changes in groups.take(ROUND_OBJECTS_MAX) {
            plan.group(changes);
        }
        // Store the address cursors, so that the next search continues there.
        plan.begin_with(self.addresses.into_changes());
        plan
    }
}

/// The networks on which tasks of this spec need an address.
fn networks_of(view: &View, service: ServiceId, spec: &ServiceSpec) -> Vec<NetworkId> {
    // The routes and ports from before a release stay until it has succeeded, so its tasks serve those too.
    let before = view.service(service).and_then(|service| service.spec_before());
    let is_reached = spec.uses_ingress() || before.is_some_and(|before| before.uses_ingress());
    let attachments = spec.task.networks.iter();
    let mut wanted: Vec<NetworkId> = attachments.filter_map(|attachment| attachment.target.id()).collect();
    // Traffic for published ports and routes reaches a task at its address on the ingress network. A task without any
    // network also gets an address there while there are plenty, to reach the outside. With network mode
    // host or none, no address is needed.
    if let Some(ingress) = view.ingress()
        && spec.task.network_mode == NetworkMode::Swarm
        && (wanted.is_empty() || is_reached)
    {
        wanted.push(ingress.id);
    }
    wanted
}

fn assigned(
    task: &Task,
    node: NodeId,
    generic: Box<[GenericResource]>,
    networks: Box<[TaskNetwork]>,
    now: Timestamp,
) -> Task {
    let status = TaskStatus {
        state: TaskState::Assigned,
        at: now,
        message: TaskMessage::Assigned,
        ..TaskStatus::default()
    };
    Task { node: Some(node), status, generic, networks, ..task.clone() }
}

/// Updates the reason in the task's status, unless only the numbers in it have changed.
fn refused(task: &Task, error: &TaskError) -> Option<Change> {
    let waiting = task.status.state == TaskState::Pending && task.networks.is_empty();
    if waiting && task.status.error.as_ref().is_some_and(|known| say_the_same(known, error)) {
        return None;
    }
    let status = TaskStatus {
        state: TaskState::Pending,
        message: TaskMessage::Pending,
        error: Some(Box::new(error.clone())),
        ..task.status.clone()
    };
    Some(Change::Update(Object::Task(Arc::new(Task { status, networks: Box::default(), ..task.clone() }))))
}
