//! Brings the copies of a volume up to date while its host shuts down, so that a failover afterwards loses nothing.

use skep_model::{NodeId, Timestamp, VolumeGroup, VolumeStep};
use skep_store::View;

use super::group_plan::GroupPlan;
use crate::volumes::Slot;

/// Whether the shutdown has to wait for such a copy.
pub(crate) fn awaits_last_copy(view: &View, now: Timestamp, node: NodeId) -> bool {
    view.volume_groups().filter(|group| group.node == node && group.active().is_none()).any(|group| {
        let plan = GroupPlan::new(view, now, VolumeGroup::clone(group));
        group.orders().any(|order| order.step == VolumeStep::Copy)
            || (plan.needs_last_copy() && plan.next_copy(&plan.members.policy()).is_some())
    })
}

impl GroupPlan<'_> {
    /// Whether the host shuts down, and no copy has been ordered since the last task on the volumes has ended.
    pub(super) fn needs_last_copy(&self) -> bool {
        let Some(home) = self.home().filter(|home| home.status.shutting_down) else { return false };
        let mut last_write = home.status.since;
        for task in self.view.node_tasks(home.id).filter(|task| task.is_assigned()) {
            if Slot::names_of(self.view, task).iter().any(|name| self.group.volume(name).is_some()) {
                if !task.status.state.is_ended() {
                    return false;
                }
                last_write = last_write.max(task.status.at).max(task.meta.updated_at);
            }
        }
        self.group.copied_at < last_write.min(self.now)
    }
}
