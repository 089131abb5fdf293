//! Removes backups, and corrects the swarm's record of each volume's last good backup when that is gone.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_backup::{Error, Progress, Repository};
use skep_manager::backups::VerifiedRepository;
use skep_manager::find_backup_target;
use skep_model::{BackupState, BackupTarget, GroupVolume, Timestamp};
use skep_rest::{Backup, BackupRepository};

use super::backups::{PAUSED, in_target, key_of, origins, read_backups, refused, repository_with};
use super::found_backups::{FoundBackups, Search};
use crate::backup_catalog::has_id;

/// `DELETE /backups/{id}`: removes one backup, and the data that only it had.
pub(crate) async fn remove(api: Api, Path(id): Path<String>, params: Params) -> Result<Response, Refusal> {
    let is_it = |backup: &Backup| has_id(backup, &id);
    let BackupRepository { target, path, backups, .. } = repository_with(&api, &params, &id).await?;
    let view = api.managing()?.view();
    let target = find_backup_target(&view, &target)?;
    if target.paused {
        return Err(Refusal::new(StatusCode::CONFLICT, format!("target {}: {PAUSED}", target.name)));
    }
    let (gone, left): (Vec<Backup>, Vec<Backup>) = backups.into_iter().partition(is_it);
    // The search takes a while. A client that goes away meanwhile must not leave a record of a removed backup.
    let correction = Correction::prepare(&api, target, &path, origins(&gone), left).await?;
    change(&api, target, &path, move |repository, progress| repository.forget(&id, progress))
        .await?
        .map_err(refused)?;
    correction.store(&api, target).await?;
    let pruned = change(&api, target, &path, |repository, progress| {
        repository.prune(&|_| BTreeSet::new(), progress).map(drop)
    });
    let Err(error) = pruned.await? else { return Ok(StatusCode::NO_CONTENT.into_response()) };
    let warning = format!("the backup is removed, but its space is not freed: {error}");
    Ok(Json(serde_json::json!({ "Warning": warning })).into_response())
}

/// What becomes of the records when backups go from one repository. A volume's last good backup is then the newest one that is left
/// under any of its names: recoveries start from it, and restores look no further.
struct Correction {
    path: String,
    /// The history and time of each backup that goes.
    gone: Vec<(u64, Timestamp)>,
    left: FoundBackups,
    /// That of the volume that loses its last good backup, if any does.
    record: Option<BackupState>,
}

impl Correction {
    async fn prepare(
        api: &Api,
        target: &BackupTarget,
        path: &str,
        gone: Vec<(u64, Timestamp)>,
        left_in_repository: Vec<Backup>,
    ) -> Result<Self, Refusal> {
        let view = api.managing()?.view();
        let loses_its_last = |volume: &&GroupVolume| {
            volume.backup.target == target.name
                && volume.repository() == path
                && gone.contains(&(volume.backup.history, volume.backup.succeeded_at))
        };
        let volume = view.volume_groups().flat_map(|group| &group.volumes).find(loses_its_last);
        let mut left = FoundBackups::new(target, volume.map_or("", |volume| &volume.name));
        if let Some(volume) = volume {
            Search::new(api, &view).add_former_names(&mut left, target, volume).await?;
        }
        left.replace(path, left_in_repository);
        Ok(Self { path: path.to_owned(), gone, left, record: volume.map(|volume| volume.backup.clone()) })
    }

    async fn store(self, api: &Api, target: &BackupTarget) -> Result<(), Refusal> {
        let Self { mut path, mut gone, mut left, mut record } = self;
        let control = api.managing()?.control;
        // Another call may have removed the backup to which the record goes back.
        while !gone.is_empty() {
            control.correct_backups(&target.name, &path, |state| correct(state, &path, &gone, &left)).await?;
            if let Some(record) = &mut record {
                correct(record, &path, &gone, &left);
                path = last_good(record, &left).map_or(path, |last| left.repository_of(last));
            }
            gone = origins(&left.replace(&path, read_backups(api, target, &path).await?));
        }
        Ok(())
    }
}

/// Corrects one record that names the repository at this path. The backup that it goes back to may be of another kind.
fn correct(state: &mut BackupState, path: &str, gone: &[(u64, Timestamp)], left: &FoundBackups) {
    state.removed(gone, &origins(&left.backups));
    let Some(last) = last_good(state, left) else { return };
    state.is_dump = last.dump;
    state.is_empty &= last.files == 0;
    let repository = left.repository_of(last);
    if repository != path {
        state.repository = repository;
    }
}

fn last_good<'f>(state: &BackupState, found: &'f FoundBackups) -> Option<&'f Backup> {
    found.backups.iter().find(|backup| backup.origin().1 == state.succeeded_at)
}

/// Stops counting on the backups that a target does not have. It may be about to take the name of a removed one.
pub(crate) async fn forget_absent_backups(api: &Api, target: &BackupTarget) -> Result<(), Refusal> {
    for (volume, found) in absent_backups(api, target).await? {
        let absent = vec![(volume.backup.history, volume.backup.succeeded_at)];
        let correction = Correction::prepare(api, target, &volume.repository(), absent, found).await?;
        correction.store(api, target).await?;
    }
    Ok(())
}

/// Reports the backups that a target lacks at its new address, which has them made again.
pub(super) async fn report_unmoved_backups(api: &Api, target: &BackupTarget) -> Result<(), Refusal> {
    let control = api.managing()?.control;
    let began = api.env.now();
    for (volume, found) in absent_backups(api, target).await? {
        let error = format!("its last backup is not at the target's new address, {}", target.url);
        let found = VerifiedRepository { intact: origins(&found), error };
        control.note_repository(&target.name, &volume.repository(), began, &found).await?;
    }
    Ok(())
}

/// The volumes whose last backup should be in the target and is not, each with the backups that are.
async fn absent_backups(
    api: &Api,
    target: &BackupTarget,
) -> Result<Vec<(GroupVolume, Vec<Backup>)>, Refusal> {
    let view = api.managing()?.view();
    let volumes = view.volume_groups().flat_map(|group| &group.volumes);
    let expected: Vec<_> = volumes.filter(|volume| volume.backup.target == target.name).cloned().collect();
    let mut absent = Vec::new();
    for volume in expected {
        // A damaged repository must not keep anybody from restoring the others.
        let Ok(found) = read_backups(api, target, &volume.repository()).await else { continue };
        if volume.backup.missing_from(&origins(&found)).is_some() {
            absent.push((volume, found));
        }
    }
    Ok(absent)
}

/// Changes a repository. Waits a while for others that use it.
async fn change(
    api: &Api,
    target: &BackupTarget,
    path: &str,
    work: impl Fn(&Repository, &Progress) -> Result<(), Error> + Send + 'static,
) -> Result<Result<(), Error>, Refusal> {
    let (key, path) = (key_of(target)?, path.to_owned());
    in_target(api, target, move |place, progress| {
        let repository = place.open(&key, &path)?;
        progress.once_unlocked(|| work(&repository, progress))
    })
    .await
}
