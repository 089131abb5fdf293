//! Records the damage that a restore has found in a backup.

use skep_model::{BackupPlace, BackupTarget, Change, Timestamp, VolumeGroup, VolumeOrder};

use super::group_plan::GroupPlan;

impl GroupPlan<'_> {
    /// Damage counts as a failed verification of the target. Backups share their chunks, so the leader then verifies all of them.
    pub(super) fn note_damage(&mut self, order: &VolumeOrder) {
        let view = self.view;
        // A restore ends at the first damage.
        let damaged = order
            .backups
            .iter()
            .find_map(|place| Some((place, order.report.failures.get(&place.repository)?)));
        let Some((place, error)) = damaged else { return };
        // A paused target is not verified, so nothing would ever clear the error.
        if let Some(target) = view.backup_target(&place.target).filter(|target| !target.paused) {
            let mut target = BackupTarget::clone(target);
            let error = format!("{}: {error}", place.repository);
            target.verified.ended(&place.target, Timestamp::NEVER, &error, self.now);
            self.changes.push(Change::Update(target.into()));
        }
        distrust_backup(&mut self.group, place, error, self.now);
        // With `--as`, the backup is that of another group's volume.
        let own = self.group.id;
        for other in view.volume_groups().filter(|group| group.id != own) {
            let mut other = VolumeGroup::clone(other);
            distrust_backup(&mut other, place, error, self.now);
            self.store(other);
        }
    }
}

/// If this is the last backup of one of the group's volumes, none of that volume's counts until the verification has ended.
fn distrust_backup(group: &mut VolumeGroup, place: &BackupPlace, error: &str, now: Timestamp) {
    for volume in &mut group.volumes {
        let is_last = volume.repository() == place.repository
            && volume.backup.target == place.target
            && volume.backup.succeeded_at == place.until;
        if is_last && volume.backup.intact_at.is_none() {
            volume.backup.ended(&place.target, Timestamp::NEVER, error, now);
            volume.backup.intact_at = Some(Timestamp::NEVER);
        }
    }
}
