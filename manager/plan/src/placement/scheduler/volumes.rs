//! Sends tasks to the nodes that have their volumes (see `crate::volumes`).
//!
//! A slot that is bound to nothing goes to a node with a volume that nobody has claimed. Each such node attracts only one
//! task: as in Docker Swarm, each replica has its own volume.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{DataMount, NodeId, NodeState, PROJECT_PATHS_LABEL, Task, TaskError, TaskState};

use super::filter::Candidate;
use super::group::{Group, hostname};
use super::node_set::{NodeInfo, NodeSet};
use super::refusal::Refusal;
use super::refusals::Refusals;
use super::suitable_nodes::is_large_enough;
use crate::placement::project_home::{has_started, last_node};
use crate::volumes::Slot;
use crate::volumes::groups::stays_for_move;

/// A node, and the name of a volume on it.
pub(super) type Home = (NodeId, String);

/// The nodes that may still receive a task because they have its volumes.
#[derive(Debug, Default)]
pub(super) struct NodesWithVolume {
    /// The mounts that were last looked for, and the positions of the nodes that have them, the best one last.
    found: (Vec<DataMount>, Vec<usize>),
    /// The positions of those that a task was sent to.
    claimed: BTreeSet<usize>,
}

impl Group {
    /// Checks the node that has the task's volumes, and returns its position.
    pub(super) fn send_home(
        &mut self,
        nodes: &mut NodeSet<'_>,
        (home, volume): Home,
    ) -> Result<usize, TaskError> {
        let Some(position) = nodes.position(home) else { return Err(Refusals::default().into()) };
        self.with_copy.claimed.insert(position);
        let Some(refusal) = self.refusal(nodes, position) else { return Ok(position) };
        let is_movable = nodes
            .view
            .node(home)
            .and_then(|node| node.volume(&volume))
            .is_some_and(|volume| volume.directory.is_empty());
        let movable = is_movable && matches!(refusal, Refusal::Constraint(_));
        let host: String = hostname(nodes, position).into();
        if nodes.view.node(home).is_some_and(|node| node.status.state == NodeState::Down) {
            return Err(TaskError::VolumeNodeDown { volume, host });
        }
        let refusal = refusal.to_string();
        Err(TaskError::VolumeNodeUnsuitable { volume, host, refusal, movable })
    }

    /// The position of a drained node that still takes this task, because the task's volumes have not left it yet.
    pub(super) fn drained_home(&self, nodes: &mut NodeSet<'_>, task: &Task, home: NodeId) -> Option<usize> {
        let view = nodes.view;
        if !stays_for_move(view, task, home) {
            return None;
        }
        let position = nodes.position(home)?;
        let active = self.node_loads.get(position)?.active;
        let info = nodes.all.get_mut(position)?;
        Candidate { view, info, requirements: &self.requirements, active }
            .would_fit_if_active()
            .then_some(position)
    }

    /// The node that should get a task of a new slot because it has some of these volumes, if any.
    pub(super) fn next_copy(&mut self, nodes: &mut NodeSet<'_>, mounts: &[DataMount]) -> Option<Home> {
        if self.with_copy.found.0 != mounts {
            self.with_copy.found = (mounts.to_vec(), self.copies(nodes, mounts));
        }
        let node = nodes.all.get(self.with_copy.found.1.pop()?)?.node;
        Some((node.id, mounts.iter().find(|mount| node.has_volume(&mount.name))?.name.clone()))
    }

    /// The positions of the free nodes that have the largest number of the volumes, the best one last.
    fn copies(&self, nodes: &mut NodeSet<'_>, mounts: &[DataMount]) -> Vec<usize> {
        let view = nodes.view;
        let is_allowed = |info: &NodeInfo<'_>| self.requirements.fits.node(info.node);
        // A copy that the constraints rule out only holds the task back if there is no other.
        let has_other = nodes
            .all
            .iter()
            .any(|info| is_allowed(info) && mounts.iter().any(|mount| info.node.has_volume(&mount.name)));
        let all = nodes.all.iter().zip(&self.node_loads).enumerate().rev();
        let all = all.filter(|(_, (info, _))| !has_other || is_allowed(info));
        let held = all.filter_map(|(position, (info, load))| {
            let there = mounts.iter().filter(|mount| Slot::is_unclaimed(view, mount, info.node));
            // Other slots do not take a node from one whose volume has a name of its own.
            let is_own = there.clone().any(|mount| !self.requirements.volumes.contains(&mount.name));
            let is_free = is_own || (load.active == 0 && !self.with_copy.claimed.contains(&position));
            let count = there.count();
            (is_free && count > 0).then_some((position, count))
        });
        let held: Vec<(usize, usize)> = held.collect();
        let most = held.iter().map(|(_, count)| *count).max();
        let mut best: Vec<usize> = held
            .into_iter()
            .filter(|(_, count)| Some(*count) == most)
            .map(|(position, _)| position)
            .collect();
        best.sort_by_cached_key(|&position| self.refusal(nodes, position).is_none());
        best
    }

    /// The position of a node that the slot prefers, if that can take it: where it has a project's files, or paths and
    /// anonymous volumes that its last task may yet write while it stops; or else its home. `writing` are the nodes on which it may have
    /// data that is not reported yet.
    ///
    /// # Errors
    /// If its last task has to make room first.
    pub(super) fn preferred(
        &self,
        nodes: &mut NodeSet<'_>,
        task: &Task,
        slot: &Slot<'_>,
        writing: &[NodeId],
    ) -> Result<Option<usize>, TaskError> {
        let view = nodes.view;
        let spec = slot.current;
        let mut earlier: Vec<_> =
            view.slot_tasks(task.service, task.slot).filter(|task| task.is_assigned()).collect();
        earlier.sort_by_key(|task| std::cmp::Reverse(task.meta.created_at));
        let (rejected, rest) = earlier
            .split_at(earlier.iter().take_while(|task| task.status.state == TaskState::Rejected).count());
        // Another release may lack what a node has objected to.
        let rejected =
            Vec::from_iter(rejected.iter().filter(|other| other.spec_version == task.spec_version));
        let follows_home = spec.stays_home() && spec.uses_only_sent_files();
        let has_files = |last: &&&Arc<Task>| {
            let data = last.node.and_then(|id| view.node(id)?.description.data.as_ref());
            let mut owners =
                data.into_iter().flat_map(|data| &data.volumes).filter_map(|volume| volume.owner.as_ref());
            (spec.labels.contains_key(PROJECT_PATHS_LABEL) && !follows_home)
                || view.task_spec(last).is_some_and(|before| !before.keeps_data())
                || owners.any(|owner| owner.service == spec.name && owner.slot == slot.number)
        };
        let with_files = rest.first().filter(has_files).and_then(|last| last.node);
        // Its `pre_start` steps need the same paths as its tasks.
        let owner = if spec.stays_home() && spec.uses_its_host() { view.owner(task.service) } else { None };
        let with_paths = earlier.iter().find(|task| slot.may_write_host_paths() && has_started(task));
        let of_host =
            owner.and_then(|owner| last_node(view, owner.id)).or(with_paths.and_then(|task| task.node));
        // A node that rejects a task most likely lacks a path that these two have.
        let was_rejected = !rejected.is_empty();
        let is_first_task = slot.number == 1 && rest.is_empty();
        let project = if is_first_task || was_rejected { spec.project_node() } else { None };
        let shares_volume = slot.mounts.iter().any(|mount| slot.shares_with_replicas(&mount.name));
        let home = if spec.stays_home() || shares_volume || was_rejected { spec.home() } else { None };
        let candidates = if follows_home {
            [with_files, home, of_host, project]
        } else {
            [with_files, of_host, project, home]
        };
        for node in writing.iter().copied().chain(candidates.into_iter().flatten()) {
            let Some(position) = nodes.position(node) else { continue };
            if rejected.iter().any(|task| task.node == Some(node)) || !self.may_fit(nodes, position) {
                continue;
            }
            if self.refusal(nodes, position).is_none() {
                return Ok(Some(position));
            }
            // Under `stop-first`, the last task is stopped for a successor that waits.
            let makes_room = |last: &&&Arc<Task>| {
                let is_stopping = !last.is_wanted() || task.desired == TaskState::Ready;
                last.node == Some(node) && is_stopping && !last.status.state.is_ended()
            };
            if let Some(last) = rest.first().filter(makes_room)
                && nodes.all.get(position).is_some_and(|info| is_large_enough(info, self))
            {
                return Err(TaskError::WaitingForRoom {
                    task: last.id,
                    host: hostname(nodes, position).into(),
                });
            }
        }
        // Even after a rejection, no other node will do: one that has such a path has other files there.
        if !spec.stays_home() || !slot.may_write_host_paths() {
            return Ok(None);
        }
        let position = spec.home().and_then(|node| nodes.position(node));
        Ok(position.filter(|position| self.refusal(nodes, *position).is_none()))
    }
}
