//! Adds, lists and removes backup targets. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_backup::{Address, Error, Owner, Target, TargetKey};
use skep_manager::{check_backup_target, find_backup_target};
use skep_model::{BackupTarget, Content};
use skep_rest::{BackupKey, BackupTargetCreate};

use super::backup_removal::{forget_absent_backups, report_unmoved_backups};
use super::backups::{in_target, refused};

/// How often a target can be verified, in days.
const SCHEDULES: [(&str, u32); 4] = [("off", 0), ("daily", 1), ("weekly", 7), ("monthly", 30)];

/// `GET /backups/targets`.
pub(crate) async fn list(api: Api) -> Result<Json<Vec<skep_rest::BackupTarget>>, Refusal> {
    let view = api.reading().await?.view();
    let shown = view.backup_targets().map(|target| skep_rest::BackupTarget {
        name: target.name.clone(),
        url: target.url.clone(),
        default: view.backup_target("").is_some_and(|first| first.id == target.id),
        paused: target.paused,
        swarm: (&target.swarm).into(),
        verify: SCHEDULES.iter().find(|own| own.1 == target.verify_days).map_or("", |own| own.0).to_owned(),
        verified: (&target.verified).into(),
    });
    Ok(Json(shown.collect()))
}

/// `POST /backups/targets`: tries the target, and stores it. One that the swarm has gets the new credentials.
pub(crate) async fn add(
    api: Api,
    JsonBody(body): JsonBody<BackupTargetCreate>,
) -> Result<Json<BackupKey>, Refusal> {
    let managing = api.reading().await?;
    let (view, mut target) = (managing.view(), new_target(&body)?);
    let known = view.backup_target(&target.name);
    target.verify_days = match SCHEDULES.iter().find(|own| own.0 == body.verify) {
        Some((_, days)) => *days,
        None if body.verify.is_empty() => known.map_or(0, |known| known.verify_days),
        None => return Err(Refusal::malformed("Verify must be daily, weekly, monthly or off")),
    };
    check_backup_target(&view, &target)?;
    if let Some(known) = known {
        if known.url != target.url && known.key != target.key {
            let text =
                format!("the backup target {} is {}: choose another name with --name", known.name, known.url);
            return Err(Refusal::new(StatusCode::CONFLICT, text));
        }
        if target.key.0.is_empty() {
            target.key = known.key.clone();
        }
    }
    let given = Some(String::from_utf8_lossy(&target.key.0).into_owned()).filter(|key| !key.is_empty());
    let (is_known, is_new_key) = (known.is_some(), given.is_none());
    let owner = view.cluster().map(|own| Owner::new(own.id.to_string(), own.meta.created_at.as_nanos()));
    let tried = in_target(&api, &target, move |place, _| {
        let given = given.map(|key| key.parse::<TargetKey>()).transpose()?;
        match given {
            // Its backups must be there, and a swarm that was restored for a test must not write.
            Some(key) if is_known => place.check_key(&key).map(|()| (Ok(false), key)),
            Some(key) => place.prepare(Some(&key)).map(|key| (is_foreign(place, &key, owner), key)),
            None => place.prepare(None).map(|key| (Ok(false), key)),
        }
    });
    let (foreign, key) = tried.await?.map_err(refused)?;
    let (foreign, damage) = match foreign {
        // Its volumes can still be restored.
        Err(Error::Damaged(damage)) => (false, damage),
        other => (other.map_err(refused)?, String::new()),
    };
    let (name, key) = (target.name.clone(), key.to_string());
    target.paused = foreign || !damage.is_empty();
    target.key = Content(key.clone().into_bytes());
    let stored = async {
        match known {
            None => forget_absent_backups(&api, &target).await?,
            // It may not be complete yet. A lost volume must wait for it, and not start empty.
            Some(known) if known.url != target.url => report_unmoved_backups(&api, &target).await?,
            Some(_) => {}
        }
        Ok::<_, Refusal>(managing.control.put_backup_target(target).await?)
    };
    stored.await.map_err(|error| match is_new_key {
        true => Refusal::new(
            StatusCode::SERVICE_UNAVAILABLE,
            format!("{}; to add it again, you need its key: {key}", error.message),
        ),
        false => error,
    })?;
    Ok(Json(BackupKey { name, key: if is_new_key { key } else { String::new() }, foreign, damage }))
}

/// Whether another swarm has written to the target last. That one may still be running, or be about to be restored.
fn is_foreign(place: &Target, key: &TargetKey, owner: Option<Owner>) -> Result<bool, Error> {
    match place.open(key, BackupTarget::SWARM_REPOSITORY).and_then(|states| states.snapshots()) {
        Ok(states) => Ok(states.last().is_some_and(|last| owner.is_none_or(|own| !own.owns(last)))),
        Err(Error::NoRepository) => Ok(false),
        Err(error) => Err(error),
    }
}

fn new_target(body: &BackupTargetCreate) -> Result<BackupTarget, Refusal> {
    let BackupTargetCreate { url, region, access_key, secret_key, session_token, .. } = body.clone();
    let address = Address { url, region, access_key, secret_key, session_token };
    let location = address.credentials().and_then(|_| address.location()).map_err(refused)?;
    Ok(BackupTarget {
        region: body.region.clone(),
        access_key: body.access_key.clone(),
        secret_key: Content(body.secret_key.clone().into_bytes()),
        session_token: Content(body.session_token.clone().into_bytes()),
        key: Content(body.key.trim().into()),
        ..BackupTarget::new(if body.name.is_empty() { "default" } else { &body.name }, &location.to_string())
    })
}

/// `GET /backups/targets/{name}/key`.
pub(crate) async fn key(api: Api, Path(name): Path<String>) -> Result<Json<BackupKey>, Refusal> {
    let view = api.reading().await?.view();
    let key = String::from_utf8_lossy(&find_backup_target(&view, &name)?.key.0).into_owned();
    Ok(Json(BackupKey { name, key, ..BackupKey::default() }))
}

/// `DELETE /backups/targets/{name}`.
pub(crate) async fn remove(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    api.reading().await?.control.remove_backup_target(&name, params.flag("force")).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /backups/targets/{name}/pause` and `resume`.
pub(crate) async fn pause<const PAUSED: bool>(
    api: Api,
    Path(name): Path<String>,
) -> Result<StatusCode, Refusal> {
    api.reading().await?.control.pause_backup_target(&name, PAUSED).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /backups/targets/{name}/backup`: has the swarm's state saved now.
pub(crate) async fn back_up(api: Api, Path(name): Path<String>) -> Result<StatusCode, Refusal> {
    api.reading().await?.control.back_up_swarm(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}
