//! Keeps a task from starting on a volume that a stopping task still writes.
//!
//! Managers see to this too, but they may have forgotten a task that this node still runs, for example after a day
//! without contact.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{TaskAssignment, TaskId, TaskMessage};
use skep_runtime::Latest;

/// The tasks that were told to stop and have not ended, with the volumes that they write.
#[derive(Clone, Debug)]
pub(crate) struct Stopping(Latest<Arc<BTreeMap<TaskId, Vec<String>>>>);

/// The names of the volumes that the task may write, including the anonymous ones of its slot.
pub(crate) fn written_volumes(task: &TaskAssignment) -> Vec<String> {
    let anonymous =
        task.data.volumes.iter().filter(|volume| !volume.target.is_empty()).map(|volume| volume.name.clone());
    let mut names =
        Vec::from_iter(task.spec.written_volumes(task.service, task.slot).into_iter().chain(anonymous));
    // Managers do not name the anonymous volumes of a global service, so one name stands for them all.
    if task.data.keeps_anonymous && task.spec.mode.is_global() {
        names.push(format!("(anonymous, of {})", task.spec.name));
    }
    names
}

impl Stopping {
    pub(crate) fn new() -> Self {
        Self(Latest::new(Arc::default()))
    }

    /// Notes that the task has to stop.
    pub(crate) fn add(&self, task: &TaskAssignment) {
        if !written_volumes(task).is_empty() {
            self.0.update(|all| drop(Arc::make_mut(all).insert(task.id, written_volumes(task))));
        }
    }

    /// Notes that nothing of the task runs.
    pub(crate) fn remove(&self, task: TaskId) {
        if self.0.get().contains_key(&task) {
            self.0.update(|all| drop(Arc::make_mut(all).remove(&task)));
        }
    }

    /// Waits until no stopping task writes one of this task's volumes. Calls `report` with each reason to wait.
    pub(crate) async fn until_free(&self, task: &TaskAssignment, mut report: impl FnMut(TaskMessage)) {
        let needed = written_volumes(task);
        loop {
            let (seen, stopping) = self.0.get_versioned();
            let mut others = stopping.iter().filter(|(id, _)| **id != task.id);
            let conflict = others.find_map(|(other, written)| {
                let volume = needed.iter().find(|name| written.contains(name))?;
                Some(TaskMessage::WaitingForVolume { task: *other, volume: volume.clone() })
            });
            let Some(message) = conflict else { return };
            report(message);
            self.0.changed(seen).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use skep_model::{Content, Mount, MountKind, NodeId, ServiceId, ServiceSpec, TaskState, VolumeMount};

    use super::*;

    fn task(id: u128, volume: &str, read_only: bool) -> TaskAssignment {
        let mut spec = ServiceSpec::default();
        let kind = MountKind::Volume(VolumeMount { name: volume.into(), ..VolumeMount::default() });
        spec.task.container.mounts = vec![Mount { target: "/data".into(), kind, read_only }];
        TaskAssignment {
            id: TaskId::new(id),
            service: ServiceId::new(id),
            slot: 1,
            node: NodeId::new(1),
            desired: TaskState::Running,
            spec: Arc::new(spec),
            networks: Vec::new(),
            egress: false,
            network_of: None,
            data: Default::default(),
            expected_ports: Default::default(),
            waits_for_health: false,
            has_no_fallback: false,
            monitor: None,
            generic: Vec::new(),
            registry_login: Content::default(),
            quota: None,
        }
    }

    #[test]
    fn only_a_writer_of_the_same_volume_waits_and_only_until_the_other_has_ended() {
        let (stopping, next) = (Stopping::new(), task(2, "data", false));
        stopping.add(&task(1, "data", false));
        for free in [task(3, "other", false), task(4, "data", true)] {
            assert!(stopping.until_free(&free, drop).now_or_never().is_some());
        }
        let mut waiting = Box::pin(stopping.until_free(&next, drop));
        assert!(waiting.as_mut().now_or_never().is_none());
        stopping.remove(TaskId::new(1));
        assert!(waiting.now_or_never().is_some());
    }

    #[test]
    fn a_global_service_waits_for_its_own_anonymous_volumes() {
        let [old, new] = [1, 2].map(|id| {
            let mut task = task(id, "", false);
            Arc::make_mut(&mut task.spec).mode = skep_model::ServiceMode::Global;
            task.data.keeps_anonymous = true;
            task
        });
        let stopping = Stopping::new();
        stopping.add(&old);
        assert!(stopping.until_free(&new, drop).now_or_never().is_none());
    }
}
