//! Chooses the node for a task that may have data, and binds its slot to that.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use skep_model::{Change, KEEP_DATA_LABEL, Node, ServiceId, Task, TaskError, Timestamp, Volume};
use skep_store::View;

use super::group::Group;
use super::node_set::NodeSet;
use super::partners::VolumeUsers;
use super::unreported::UnreportedWrites;
use super::volumes::Home;
use crate::volumes::groups::Holds;
use crate::volumes::{Slot, home_of, may_have_data};

/// What one run of the scheduler knows about data. Nothing is computed before a task needs it.
#[derive(Debug)]
pub(super) struct Binder<'v> {
    view: &'v View,
    now: Timestamp,
    holds: OnceCell<Holds>,
    mounters: OnceCell<VolumeUsers<'v>>,
    /// The volumes that got their first record in this run, each with the service and spec version that it is for.
    new: BTreeMap<String, (ServiceId, u64)>,
    unreported: UnreportedWrites<'v>,
}

/// A slot with the data that it must have.
#[derive(Debug)]
pub(super) struct BoundSlot<'v> {
    pub(super) slot: Slot<'v>,
    pub(super) data: Vec<Volume>,
}

impl<'v> BoundSlot<'v> {
    pub(super) fn of(view: &'v View, task: &Task) -> Option<Self> {
        let slot = Slot::of_task(view, task)?;
        // Most services have nothing that could decide their node, and thousands of their tasks are placed at once.
        let is_labelled = slot.current.labels.contains_key(KEEP_DATA_LABEL) || slot.current.home().is_some();
        (is_labelled || !slot.mounts.is_empty() || may_have_data(view, slot.current))
            .then(|| Self { data: slot.bindings(), slot })
    }

    /// The node to which the task must go, if any.
    ///
    /// # Errors
    /// Why it has to wait.
    pub(super) fn home(&self, view: &View) -> Result<Option<Home>, TaskError> {
        Ok(home_of(view, &self.data)?.zip(self.data.first().map(|first| first.name.clone())))
    }

    /// The volumes for which the slot gets a record: new ones, and those that it takes over from other services.
    fn unrecorded(&self) -> impl Iterator<Item = &String> {
        self.unbound().chain(self.taken_over())
    }

    fn taken_over(&self) -> impl Iterator<Item = &String> {
        let is_new = |record: &&Volume| {
            self.slot.record(record.mounted_name()).is_none_or(|stored| **stored != **record)
        };
        self.data.iter().filter(is_new).map(|record| &record.name)
    }

    fn unbound(&self) -> impl Iterator<Item = &String> {
        let names = self.slot.mounts.iter().map(|mount| &mount.name);
        names.filter(|name| {
            self.slot.number != 0 && !self.data.iter().any(|record| record.mounted_name() == *name)
        })
    }
}

impl<'v> Binder<'v> {
    pub(super) fn new(view: &'v View, now: Timestamp) -> Self {
        Self {
            view,
            now,
            holds: OnceCell::new(),
            mounters: OnceCell::new(),
            new: BTreeMap::new(),
            unreported: UnreportedWrites::default(),
        }
    }

    fn holds(&self) -> &Holds {
        self.holds.get_or_init(|| Holds::of(self.view))
    }

    fn partners(&self, slot: &Slot<'v>) -> Vec<&'v std::sync::Arc<skep_model::Service>> {
        if !slot.current.has_named_volumes() {
            return Vec::new();
        }
        let mounters = self.mounters.get_or_init(|| VolumeUsers::of(self.view));
        mounters.partners(self.view, slot.current, slot.number)
    }

    /// Whether the task's place depends on a record or a task that only the next run can see.
    pub(super) fn must_wait_for_next_run(&self, task: &Task, bound: &BoundSlot<'v>) -> bool {
        if self.unreported.must_wait_for_next_run(task) {
            return true;
        }
        let is_new =
            |name: &String| self.new.get(name).is_some_and(|user| *user != (task.service, task.spec_version));
        let of_partners = || {
            let partners = self.partners(&bound.slot).into_iter();
            partners
                .flat_map(|partner| partner.spec.binding_volumes(partner.id, bound.slot.number))
                .any(|name| is_new(&name))
        };
        let follows_replica =
            |name: &String| self.new.contains_key(name) && bound.slot.shares_with_replicas(name);
        !self.new.is_empty()
            && (bound.unrecorded().any(is_new)
                || bound.unbound().any(follows_replica)
                || (bound.data.is_empty() && of_partners()))
    }

    /// Like [`BoundSlot::home`], but also waits for operations.
    pub(super) fn home(&self, bound: &BoundSlot<'v>) -> Result<Option<Home>, TaskError> {
        match bound.data.iter().find_map(|record| self.holds().get(record.node, &record.name)) {
            Some(reason) => Err(reason.clone()),
            None => bound.home(self.view),
        }
    }

    /// The position of the node for a slot that is bound to no data; none if any node will do. A node that already has one of
    /// its volumes comes first, then that of a service which shares one, then the slot's own preference.
    pub(super) fn first_position(
        &self,
        group: &mut Group,
        nodes: &mut NodeSet<'_>,
        task: &Task,
        slot: &Slot<'v>,
    ) -> Result<Option<usize>, TaskError> {
        let view = self.view;
        let partners = self.partners(slot);
        let home = group.next_copy(nodes, &slot.mounts).or_else(|| {
            let mut theirs =
                partners.iter().flat_map(|partner| Slot::of_service(view, partner, slot.number).bindings());
            let near = theirs.find(|record| {
                view.node(record.node).is_some_and(|node| group.requirements.fits.node(node))
            })?;
            Some((near.node, near.name))
        });
        if let Some(home) = home {
            return group.send_home(nodes, home).map(Some);
        }
        let has_preference = slot.current.is_placed_by_data() || slot.current.home().is_some();
        let writing = self.unreported.nodes_of(view, task, slot);
        let preferred = if has_preference { group.preferred(nodes, task, slot, &writing)? } else { None };
        let suits_all = |position: &usize| {
            let fits = |node| {
                partners.iter().all(|partner| {
                    crate::placement::node_matcher::NodeMatcher::new(&partner.spec.task.placement).node(node)
                })
            };
            nodes.all.get(*position).is_some_and(|info| fits(info.node))
        };
        Ok(preferred.filter(suits_all).or_else(|| group.choose_with(nodes, task, &partners, self.now)))
    }

    /// Why the task cannot have its volumes on this node.
    pub(super) fn obstacle(&self, bound: &BoundSlot<'_>, node: &Node) -> Option<TaskError> {
        let held = bound.slot.mounts.iter().find_map(|mount| self.holds().get(node.id, &mount.name)).cloned();
        held.or_else(|| bound.unbound().find_map(|name| bound.slot.obstacle(node, name)))
    }

    /// The changes that go with the task's assignment.
    pub(super) fn bind(&mut self, task: &Task, bound: &BoundSlot<'_>, node: &Node) -> Vec<Change> {
        self.note(task, bound.unrecorded());
        self.unreported.note_placed(task, &bound.slot);
        bound.slot.bind(&bound.data, task.id, node, self.now)
    }

    /// The records that a waiting task takes over from other services, so that the data is recovered for it.
    pub(super) fn claim(&mut self, task: &Task, bound: &BoundSlot<'_>) -> Vec<Change> {
        self.note(task, bound.taken_over());
        bound.data.iter().filter_map(|record| bound.slot.stored(record.clone())).collect()
    }

    fn note<'a>(&mut self, task: &Task, names: impl Iterator<Item = &'a String>) {
        self.new.extend(names.map(|name| (name.clone(), (task.service, task.spec_version))));
    }
}
