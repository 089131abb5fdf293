//! Moves, fails over, restores and saves volumes.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{BackupState, Change, GroupVolume, NodeId, Timestamp, Transaction, VolumeGroup};
use skep_plan::groups::{Request, requested};
use skep_store::View;

use super::{ControlApi, ControlError};
use crate::backups::VerifiedRepository;

impl ControlApi {
    /// Begins the work on the volume with this name on this node. Returns the id of the operation; 0 for a backup.
    ///
    /// # Errors
    /// If it is not possible now.
    pub async fn work_on_volume(
        &self,
        node: NodeId,
        name: &str,
        request: Request,
    ) -> Result<u64, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                // The volume may have moved since the caller looked.
                if view.volumes_named(name, None).any(|record| !record.is_given_up())
                    && view.volumes_named(name, Some(node)).next().is_none()
                    && !matches!(request, Request::GiveUp | Request::Cancel)
                {
                    return Err(ControlError::Precondition(format!(
                        "volume {name} has just moved: try again"
                    )));
                }
                let (changes, id) =
                    requested(view, now, node, name, &request).map_err(ControlError::Precondition)?;
                Ok((Transaction { changes }, id))
            })
            .await
    }

    /// Corrects what the swarm knows of the backups in a repository, after somebody has looked or changed something there.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn correct_backups(
        &self,
        target: &str,
        repository: &str,
        correct: impl Fn(&mut BackupState) + Send + Sync,
    ) -> Result<(), ControlError> {
        let corrected = |known: &Arc<VolumeGroup>| {
            let mut group = VolumeGroup::clone(known);
            let is_in_repository = |volume: &&mut GroupVolume| {
                volume.backup.target == target && volume.repository() == repository
            };
            correct(&mut group.volumes.iter_mut().find(is_in_repository)?.backup);
            (group != **known).then(|| Change::Update(group.into()))
        };
        self.writer
            .change(|view| {
                Ok((Transaction { changes: view.volume_groups().filter_map(corrected).collect() }, ()))
            })
            .await
    }

    /// Stores what a verification that `began` then has found, so that `skep backup status`, `skep doctor` and alerts tell of it
    /// until the next good backup.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn note_repository(
        &self,
        target: &str,
        path: &str,
        began: Timestamp,
        found: &VerifiedRepository,
    ) -> Result<(), ControlError> {
        let note = |state: &mut BackupState| {
            let is_newer = state.failures == 0 && state.tried_at >= began;
            let is_in_doubt = !found.error.is_empty() || state.intact_at.is_some();
            if is_in_doubt && !is_newer {
                let known = state.intact_at;
                state.note_intact(&found.intact);
                // A verification that has broken off may not have come to the damage.
                if !found.error.is_empty() {
                    state.intact_at = state.intact_at.or(known);
                }
            }
            if !found.error.is_empty() {
                state.ended(target, Timestamp::NEVER, &found.error, self.env.now());
            }
        };
        self.correct_backups(target, path, note).await
    }
}

/// The node of the volume that a user means; none if the swarm has no such volume.
///
/// # Errors
/// If several nodes have one.
pub fn find_volume(
    view: &View,
    name: &str,
    slot: Option<u32>,
    on: Option<NodeId>,
) -> Result<Option<NodeId>, ControlError> {
    let found = nodes_with_volume(view, name, slot, on);
    if found.len() <= 1 {
        return Ok(found.first().copied());
    }
    let hosts: Vec<&str> =
        found.iter().filter_map(|id| Some(&view.node(*id)?.description.hostname[..])).collect();
    let slots: BTreeSet<u32> = view.volumes_named(name, None).map(|record| record.slot).collect();
    let advice = if slots.len() > 1 && slot.is_none() {
        "choose the replica with --slot"
    } else {
        "choose the node with --from"
    };
    Err(ControlError::Ambiguous(format!(
        "several nodes have a volume {name} ({}): {advice}",
        hosts.join(", ")
    )))
}

/// The nodes on which a service uses a volume of this name. If there are none, those on which a service has
/// used one; failing that, those that report one.
fn nodes_with_volume(view: &View, name: &str, slot: Option<u32>, on: Option<NodeId>) -> BTreeSet<NodeId> {
    let records = || {
        view.volumes_named(name, on)
            .filter(|record| !record.is_given_up())
            .filter(|record| slot.is_none_or(|slot| record.slot == slot))
    };
    let used = records().filter(|record| skep_plan::user_of(view, record).is_some());
    let reported = view
        .nodes()
        .filter(|node| slot.is_none() && on.is_none_or(|on| on == node.id) && node.has_volume(name));
    let all: [BTreeSet<NodeId>; 3] = [
        used.map(|record| record.node).collect(),
        records().map(|record| record.node).collect(),
        reported.map(|node| node.id).collect(),
    ];
    all.into_iter().find(|nodes| !nodes.is_empty()).unwrap_or_default()
}
