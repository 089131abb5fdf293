//! Keeps data that a newer release may have converted away from the proven release.
//!
//! A slot's data stays with the last release that has opened it, until that fails or is rolled back. Wherever the proven
//! release would stand in, this one does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    OpenedData, ReleaseCause, ReleaseState, Service, ServiceRelease, ServiceSpec, Task, TaskState,
};
use skep_store::View;

use super::fallback::{is_halted, is_spared_once_written};
use super::rotations::is_same_release;
use super::transition::Transition;
use crate::rollout::obstacles::missing_reference;
use crate::tasks::handover::has_data;
use crate::volumes::Slot;

/// The release that takes the proven one's place in this slot.
pub(crate) fn data_owner<'v>(
    view: &'v View,
    service: &Service,
    slot: u32,
) -> Option<&'v Arc<ServiceRelease>> {
    let releases = &service.releases;
    let has_same_data = |opened: u32| opened == slot || may_share_data(view, service, slot, opened);
    if !is_halted(service) && releases.wanted.opened_slots.iter().copied().any(has_same_data) {
        return view.release(service.id, service.spec_version);
    }
    let same_data = releases.interrupted.iter().filter(|opened| has_same_data(opened.slot));
    let newest = same_data.map(|opened| opened.spec_version).max()?;
    view.release(service.id, newest).filter(|release| missing_reference(view, &release.spec).is_none())
}

/// Whether the slot uses a volume of the other one, or would if it were placed on the same node.
fn may_share_data(view: &View, service: &Service, slot: u32, other: u32) -> bool {
    let slot = Slot::of_service(view, service, slot);
    Slot::of_service(view, service, other).records().any(|theirs| {
        let name = theirs.mounted_name();
        slot.mount(name).is_some() && slot.record(name).is_none_or(|record| record.node == theirs.node)
    })
}

impl Transition<'_> {
    /// Notes the slots in which the wanted release has started on the proven one's data, and is spared for that.
    pub(super) fn note_opened_data(&mut self) {
        let Self { view, before: service, .. } = *self;
        if !service.spec.conventions().waits_for_health || !self.may_be_converting() {
            return;
        }
        let Some(proven) = view.release(service.id, service.proven) else { return };
        if is_same_release(view, &proven.spec, &service.spec) {
            return;
        }
        let may_be_converting = |task: &&Arc<Task>| {
            task.spec_version == service.spec_version
                && matches!(task.status.state, TaskState::Starting | TaskState::Running)
                && has_data(view, task)
                && is_spared_once_written(view, task)
        };
        let mut slots = BTreeSet::from_iter(self.releases.wanted.opened_slots.iter().copied());
        slots.extend(view.wanted_tasks(service.id).filter(may_be_converting).map(|task| task.slot));
        self.releases.wanted.opened_slots = slots.into_iter().collect();
    }

    /// A release that has only missed its deadline counts as failed, but its tasks go on.
    fn may_be_converting(&self) -> bool {
        let state = self.releases.wanted.state;
        state.is_open() || (state == ReleaseState::Failed && self.before.has_open_update())
    }

    /// Settles who has the data, now that a release with this cause follows the wanted one.
    pub(super) fn pass_on_opened_data(&mut self, cause: ReleaseCause) {
        let slots = std::mem::take(&mut self.releases.wanted.opened_slots);
        let goes_on = self.may_be_converting() && !is_halted(self.before);
        let interrupted = &mut self.releases.interrupted;
        if cause == ReleaseCause::Rollback {
            interrupted.clear();
        } else if goes_on {
            let spec_version = self.before.spec_version;
            interrupted.retain(|opened| !slots.contains(&opened.slot));
            interrupted.extend(slots.into_iter().map(|slot| OpenedData { slot, spec_version }));
        }
    }

    /// Applies a restart or a rotation to the superseded releases that still have data.
    pub(super) fn edit_data_owners(&mut self, edit: &dyn Fn(&mut ServiceSpec)) {
        let old_versions =
            BTreeSet::from_iter(self.releases.interrupted.iter().map(|opened| opened.spec_version));
        let mut new_versions = BTreeMap::new();
        for version in old_versions {
            let Some(release) = self.view.release(self.before.id, version) else { continue };
            let mut spec = ServiceSpec::clone(&release.spec);
            edit(&mut spec);
            new_versions.insert(version, self.add_version(Arc::new(spec)));
        }
        for opened in &mut self.releases.interrupted {
            if let Some(version) = new_versions.get(&opened.spec_version) {
                opened.spec_version = *version;
            }
        }
    }
}
