//! Chooses the nodes that get a group's data.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use skep_model::{Availability, Node, NodeId, NodeState, OperationKind, Timestamp, Volume, VolumeGroup};
use skep_store::View;

use super::group_plan::GroupPlan;
use super::planner::new_group;
use crate::placement::node_matcher::NodeMatcher;
use crate::placement::scheduler::explain;
use crate::volumes::user_of;

/// The first version whose nodes put a directory that they receive in its place.
const MOVES_DIRECTORIES: &str = "0.7.0";

/// Why a drain would find no node for this volume and those that go with it.
pub(crate) fn why_no_node_takes(view: &View, now: Timestamp, record: &Volume) -> Option<String> {
    let group = match view.group_of(record.node, &record.name) {
        Some(group) if group.active().is_some() => return None,
        Some(group) => VolumeGroup::clone(group),
        None => new_group(view, now, record.node, &record.name),
    };
    // What the last move has left behind is out of the way in a moment.
    let group = VolumeGroup { leftovers: Vec::new(), ..group };
    let plan = GroupPlan::new(view, now, group);
    plan.destinations().is_empty().then(|| plan.why_no_destination(&record.name))
}

impl GroupPlan<'_> {
    /// For each other node: its rank, the lower the better, or why the tasks could not start there with this data. The
    /// reason follows the node's name in a sentence.
    pub(super) fn verdicts(&self) -> BTreeMap<NodeId, Result<usize, String>> {
        let others = self.view.nodes().filter(|node| node.id != self.group.node);
        let busy: Vec<&VolumeGroup> = self
            .view
            .volume_groups()
            .map(|group| &**group)
            .filter(|group| group.id != self.group.id)
            .collect();
        let mut verdicts: BTreeMap<_, _> = others.map(|node| (node.id, self.judge(node, &busy))).collect();
        for service in &self.members.services {
            for verdict in explain(self.view, service.id, self.now) {
                let Some(&Ok(sum)) = verdicts.get(&verdict.node) else { continue };
                let judged = match verdict.rank {
                    Ok(rank) => Ok(sum + rank),
                    Err(refusal) => Err(format!("cannot run {}: it {refusal}", service.spec.name)),
                };
                verdicts.insert(verdict.node, judged);
            }
        }
        verdicts
    }

    /// The nodes that can take the group, the best one first.
    pub(super) fn destinations(&self) -> Vec<NodeId> {
        let mut fit: Vec<_> =
            self.verdicts().into_iter().filter_map(|(node, rank)| Some((rank.ok()?, node))).collect();
        fit.sort_unstable();
        fit.into_iter().map(|(_, node)| node).collect()
    }

    /// The destination of a move. One with the tasks' other volumes comes first. One with a copy needs only what has changed since.
    pub(super) fn best_destination(&self, avoided: Option<NodeId>) -> Option<NodeId> {
        let lacks_copy = |node: NodeId| !self.group.whole_copies().any(|copy| copy.node == node);
        let is_apart = |node: &NodeId| !self.members.elsewhere.contains(node);
        self.destinations()
            .into_iter()
            .min_by_key(|node| (is_apart(node), Some(*node) == avoided, lacks_copy(*node)))
    }

    /// The copies from which the tasks can start, with their times: the newest first, and of equals the one on the better node.
    pub(super) fn startable_copies(&self) -> Vec<(Timestamp, NodeId)> {
        if self.group.whole_copies().next().is_none() {
            return Vec::new();
        }
        let on_node = |node| self.group.whole_copies().find(|copy| copy.node == node);
        let mut copies: Vec<_> = self
            .destinations()
            .into_iter()
            .filter_map(on_node)
            .map(|copy| (copy.taken_at, copy.node))
            .collect();
        copies.sort_by_key(|(taken_at, _)| Reverse(*taken_at));
        copies
    }

    /// The copy to which the last operation has tried in vain to fail over.
    pub(super) fn failed_copy(&self) -> Option<(Timestamp, NodeId)> {
        let last = self.group.operation.as_ref().filter(|last| last.kind == OperationKind::Failover)?;
        (!last.error.is_empty() && last.data_at != Timestamp::NEVER).then_some((last.data_at, last.to))
    }

    /// The newest copy from which the tasks can start. One that has just failed comes last.
    pub(super) fn newest_copy(&self) -> Option<(Timestamp, NodeId)> {
        self.startable_copies().into_iter().min_by_key(|copy| Some(*copy) == self.failed_copy())
    }

    /// Whether a node that has a copy is still a good place for one, however full it is at the moment.
    pub(super) fn keeps_copy(&self, node: &Node) -> bool {
        let is_lost = !node.may_be_up()
            && node.status.since.wait_end(skep_model::limits::COPY_NODE_WAIT, self.now).is_none();
        let fits = self
            .members
            .services
            .iter()
            .all(|service| NodeMatcher::new(&service.spec.task.placement).node(node));
        fits && !is_lost && node.spec.availability != Availability::Drain && self.taken_name(node).is_none()
    }

    /// Whether a move would take a directory along.
    fn has_directories(&self) -> bool {
        self.is_there(self.group.node) && self.used().any(|volume| !volume.directory.is_empty())
    }

    fn judge(&self, node: &Node, others: &[&VolumeGroup]) -> Result<usize, String> {
        let shares_name = |names: &[String]| names.iter().any(|name| self.group.volume(name).is_some());
        let all = || others.iter().copied().chain([&self.group]);
        let arriving =
            || others.iter().filter(|other| other.active().is_some_and(|operation| operation.to == node.id));
        let reason = if node.status.state != NodeState::Ready {
            format!("is {}", node.status.state)
        } else if node.spec.availability != Availability::Active {
            "is drained or paused".into()
        } else if node.status.shutting_down {
            "is shutting down".into()
        } else if self.has_directories()
            && skep_model::version::is_older(&node.description.engine_version, MOVES_DIRECTORIES)
        {
            "is too old to take a directory: upgrade it".into()
        } else if node.description.disk_full {
            "has a full disk".into()
        } else if !node.description.can_write() {
            "cannot write to its disk".into()
        } else if let Some(reason) = self.taken_name(node) {
            reason
        } else if all()
            .flat_map(|group| &group.leftovers)
            .any(|order| order.node == node.id && shares_name(&order.volumes))
        {
            "has not set aside its old volume of this name yet".into()
        } else if others
            .iter()
            .any(|other| other.node == node.id && other.active().is_some() && shares_name(&other.names()))
        {
            "is busy with another volume of this name".into()
        } else if arriving().any(|other| shares_name(&other.names())) {
            "is receiving another volume of this name".into()
        } else {
            // The scheduler does not know of tasks that are still to come, so spread them here.
            return Ok(arriving().count());
        };
        Err(reason)
    }

    /// Says so if another slot uses a volume of the same name on this node.
    fn taken_name(&self, node: &Node) -> Option<String> {
        let mut records = self.group.volumes.iter().flat_map(|member| {
            // The records of a host that has just joined again still name its old node.
            let id = node.volume(&member.name).map(|volume| volume.id);
            let is_claimed = self.view.volumes_named(&member.name, Some(node.id)).next().is_some();
            let only_on = if is_claimed || id.is_none() { Some(node.id) } else { None };
            let all = self.view.volumes_named(&member.name, only_on);
            // A clone has the same data, but is another host. The data of a first task may have no id yet.
            let host = node.description.host_id;
            let is_same_host = move |other: &Node, data| {
                if host == 0 || other.description.host_id == 0 {
                    Some(data) == id
                } else {
                    other.description.host_id == host
                }
            };
            all.filter(move |record| {
                record.node == node.id
                    || self.view.node(record.node).is_some_and(|other| is_same_host(other, record.data))
            })
        });
        // Unused data makes way, but only with an id can its record find it again.
        let taken = records.find(|record| {
            user_of(self.view, record).is_some() || (record.node != node.id && !record.data.is_known())
        })?;
        let name = &taken.name;
        let host = &self.group.hostname;
        // If none is used, this may be the very volume that the user wants to keep.
        let advice = (!self.members.used.is_empty() && !self.members.used.contains(name)).then(|| {
            format!(
                " (the one on {host} is unused: rename it, or run \"skep volume rm --node {host} {name}\")"
            )
        });
        Some(format!(
            "has another volume {name}, that of {}.{}{}",
            taken.service,
            taken.slot,
            advice.unwrap_or_default()
        ))
    }
}
