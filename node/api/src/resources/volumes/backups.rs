//! Lists and verifies backups, by reading the targets. Docker's API has no such calls.

use std::collections::BTreeSet;

use axum::Json;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_backup::{Address, CancelGuard, Error, Progress, Target, TargetKey};
use skep_manager::backups::VerifiedRepository;
use skep_manager::find_backup_target;
use skep_model::{BackupTarget, Timestamp};
use skep_rest::{Backup, BackupRepository};
use skep_store::View;

use super::found_backups::Search;
use crate::backup_catalog::{self, backups, has_id};

pub(super) const PAUSED: &str = "the backup target is paused, so nothing in it is changed";

/// `GET /backups`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<BackupRepository>>, Refusal> {
    let mut all = repositories(&api, &params, false).await?;
    if let Some(name) = params.get("volume") {
        let view = api.reading().await?.view();
        Search::new(&api, &view).complete_list(name, &mut all).await;
    }
    Ok(Json(all))
}

/// `POST /backups/verify`: reads all data.
pub(crate) async fn verify(api: Api, params: Params) -> Result<Json<Vec<BackupRepository>>, Refusal> {
    let control = api.managing()?.control;
    let began = api.env.now();
    let all = repositories(&api, &params, true).await?;
    for BackupRepository { target, path, error, backups, .. } in &all {
        let intact = backups.iter().filter(|backup| !backup.damaged).map(Backup::origin).collect();
        control
            .note_repository(target, path, began, &VerifiedRepository { intact, error: error.clone() })
            .await?;
    }
    if params.get("volume").unwrap_or_default().is_empty() {
        let targets: BTreeSet<String> = all.iter().map(|own| own.target.clone()).collect();
        for target in targets {
            let fault = all.iter().find(|own| own.target == target && !own.error.is_empty());
            let error = fault.map(|own| own.error.clone()).unwrap_or_default();
            control.note_verified(&target, &error).await?;
        }
    }
    Ok(Json(all))
}

/// `POST /backups/unlock`: removes the locks of repositories, and lists those that had one or cannot be read.
pub(crate) async fn unlock(api: Api, params: Params) -> Result<Json<Vec<BackupRepository>>, Refusal> {
    let (view, mut unlocked) = (api.managing()?.view(), Vec::new());
    for mut repository in repositories(&api, &params, false).await? {
        let target = find_backup_target(&view, &repository.target)?;
        let (key, path) = (key_of(target)?, repository.path.clone());
        // The locks in a paused target may be those of another swarm.
        if target.paused {
            repository.error = PAUSED.into();
        } else if !path.is_empty() {
            match in_target(&api, target, move |place, progress| place.open(&key, &path)?.unlock(progress))
                .await?
            {
                Ok(0) => continue,
                Ok(_) => repository.error.clear(),
                Err(error) => repository.error = error.to_string(),
            }
        }
        unlocked.push(BackupRepository { backups: Vec::new(), ..repository });
    }
    Ok(Json(unlocked))
}

/// The repository that has the backup with this id.
pub(super) async fn repository_with(
    api: &Api,
    params: &Params,
    id: &str,
) -> Result<BackupRepository, Refusal> {
    let all = repositories(api, params, false).await?;
    let unread = all
        .iter()
        .find(|it| !it.error.is_empty())
        .map(|it| format!("; in target {}: {}", it.target, it.error));
    let found = all.into_iter().find(|repository| repository.backups.iter().any(|backup| has_id(backup, id)));
    found.ok_or_else(|| Refusal::not_found(format!("backup {id} not found{}", unread.unwrap_or_default())))
}

/// The backups in one repository, oldest first.
pub(crate) async fn read_backups(
    api: &Api,
    target: &BackupTarget,
    path: &str,
) -> Result<Vec<Backup>, Refusal> {
    let (key, path) = (key_of(target)?, path.to_owned());
    match in_target(api, target, move |place, _| backups(place, &key, &path)).await? {
        Err(Error::NoRepository) => Ok(Vec::new()),
        read => read.map_err(refused),
    }
}

/// Works with a target on a thread of its own. The work is cancelled when the client goes away.
pub(crate) async fn in_target<T: Send + 'static>(
    api: &Api,
    target: &BackupTarget,
    work: impl FnOnce(&Target, &Progress) -> Result<T, Error> + Send + 'static,
) -> Result<Result<T, Error>, Refusal> {
    let address = Address {
        url: target.url.clone(),
        region: target.region.clone(),
        access_key: target.access_key.clone(),
        secret_key: String::from_utf8_lossy(&target.secret_key.0).into_owned(),
        session_token: String::from_utf8_lossy(&target.session_token.0).into_owned(),
    };
    let (watched, runtime) = (CancelGuard::default(), tokio::runtime::Handle::current());
    let progress = watched.progress();
    let done = api.env.spawn_waiting("backup target", move || work(&address.connect(runtime)?, &progress));
    done.await.map_err(|lost| Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, lost))
}

pub(crate) fn refused(error: Error) -> Refusal {
    match error {
        Error::KeyNeeded => Refusal::malformed(format!("{error}: give it with --key-file")),
        Error::Invalid(_) | Error::WrongKey => Refusal::malformed(error),
        error => Refusal::new(StatusCode::BAD_GATEWAY, error),
    }
}

async fn repositories(api: &Api, params: &Params, verifies: bool) -> Result<Vec<BackupRepository>, Refusal> {
    let view = api.reading().await?.view();
    let (named, volume) =
        (params.get("target").unwrap_or_default(), params.get("volume").unwrap_or_default());
    find_backup_target(&view, named)?;
    // Until its next backup, a renamed volume's backups are under its former name.
    let known = view.volume_groups().filter_map(|group| group.volume(volume));
    let former = known.filter_map(|it| Some(BackupTarget::volume_of(&it.repository())?.0.to_owned()));
    let names: BTreeSet<String> = former.chain([volume.to_owned()]).collect();
    let mut all = Vec::new();
    for target in view.backup_targets().filter(|target| named.is_empty() || target.name == named) {
        let (key, names) = (key_of(target)?, names.clone());
        let found = in_target(api, target, move |place, progress| {
            let of =
                |name: &String| backup_catalog::repositories(place, &key, name, verifies.then_some(progress));
            Ok(names.iter().map(of).collect::<Result<Vec<_>, Error>>()?.concat())
        });
        let unreadable =
            |error: Error| vec![BackupRepository { error: error.to_string(), ..BackupRepository::default() }];
        let found = found
            .await?
            .map(|found| with_missing(&view, target, volume, found))
            .unwrap_or_else(unreadable)
            .into_iter();
        all.extend(found.map(|own| BackupRepository { target: target.name.clone(), ..own }));
    }
    Ok(all)
}

/// Adds an error for each backup that the swarm has made and that is not there, for example because of a bucket's lifecycle
/// rule.
fn with_missing(
    view: &View,
    target: &BackupTarget,
    wanted: &str,
    mut found: Vec<BackupRepository>,
) -> Vec<BackupRepository> {
    let volumes = view.volume_groups().flat_map(|group| &group.volumes).filter(|it| {
        wanted.is_empty() || BackupTarget::volume_of(&it.repository()).is_some_and(|own| own.0 == wanted)
    });
    for volume in
        volumes.filter(|it| it.backup.target == target.name && it.backup.succeeded_at != Timestamp::NEVER)
    {
        let path = volume.repository();
        if !found.iter().any(|own| own.path == path) {
            let (volume, slot, path) = (volume.name.clone(), volume.slot, path.clone());
            found.push(BackupRepository { volume, slot, path, ..BackupRepository::default() });
        }
        if let Some(own) = found.iter_mut().find(|own| own.path == path && own.error.is_empty()) {
            own.error = volume.backup.missing_from(&origins(&own.backups)).unwrap_or_default();
        }
    }
    found
}

pub(super) fn origins(backups: &[Backup]) -> Vec<(u64, Timestamp)> {
    backups.iter().map(Backup::origin).collect()
}

pub(super) fn key_of(target: &BackupTarget) -> Result<TargetKey, Refusal> {
    String::from_utf8_lossy(&target.key.0).parse().map_err(refused)
}
