//! Lists, creates and removes volumes of this node.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::filters::{Filters, fits_part};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{Volume, VolumeCreate, Volumes, VolumesPruned};

const FILTERS: &[&str] = &["dangling", "driver", "label", "name"];
const PRUNE_FILTERS: &[&str] = &["all", "label", "label!"];
/// Docker's label for anonymous volumes.
const ANONYMOUS: &str = "com.docker.volume.anonymous";

/// `GET /volumes`.
pub(crate) async fn list(
    volume_host: Uses<dyn VolumeHost>,
    params: Params,
) -> Result<Json<Volumes>, Refusal> {
    let filters = params.filters(FILTERS)?;
    filters.plain("name")?;
    let dangling = filters.switch("dangling")?;
    // Without a manager, only containers count.
    let needed = if dangling.is_some() {
        volume_host.volumes_needed().await.unwrap_or_default()
    } else {
        BTreeSet::new()
    };
    let fits = |(volume, used): &(Volume, bool)| {
        dangling.is_none_or(|dangling| dangling != (*used || needed.contains(&volume.name)))
            && filters.any("driver", |driver| driver == volume.driver)
            && filters.any("name", |name| fits_part(name, &volume.name))
            && filters.labels("label", &volume.labels.clone().unwrap_or_default())
    };
    let found = volume_host.volumes().await.into_iter().filter(fits).map(|(volume, _)| volume);
    Ok(Json(Volumes { volumes: Some(found.collect()), warnings: None }))
}

/// `GET /volumes/{name}`.
pub(crate) async fn inspect(
    volume_host: Uses<dyn VolumeHost>,
    Path(name): Path<String>,
) -> Result<Json<Volume>, Refusal> {
    let found = volume_host.volumes().await.into_iter().find(|(volume, _)| volume.name == name);
    found
        .map(|(volume, _)| Json(volume))
        .ok_or_else(|| Refusal::not_found(format!("get {name}: no such volume")))
}

/// `POST /volumes/create`.
pub(crate) async fn create(
    volume_host: Uses<dyn VolumeHost>,
    JsonBody(request): JsonBody<VolumeCreate>,
) -> Result<(StatusCode, Json<Volume>), Refusal> {
    request.refuse_unknown()?;
    Ok((StatusCode::CREATED, Json(volume_host.volume_create(request).await?)))
}

/// `DELETE /volumes/{name}?force=`.
pub(crate) async fn remove(
    volume_host: Uses<dyn VolumeHost>,
    Path(name): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let force = params.flag("force");
    // A stopped service has no container that would hold it. Those that exist give the usual answer.
    let is_idle = volume_host.volumes().await.iter().any(|(volume, used)| volume.name == name && !used);
    if is_idle && !force && volume_host.volume_has_service(&name).await? {
        return Err(Refusal::new(
            StatusCode::CONFLICT,
            format!("remove {name}: volume is in use by a service: to delete its data anyway, add --force"),
        ));
    }
    volume_host.volume_remove(&name, force).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /volumes/{name}/rename?name=`. Docker's API has no such call.
pub(crate) async fn rename(
    volume_host: Uses<dyn VolumeHost>,
    Path(name): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    volume_host.volume_rename(&name, params.get("name").unwrap_or_default()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /volumes/prune`: removes unused anonymous volumes, and with the filter `all` also named ones that no service needs.
pub(crate) async fn prune(
    volume_host: Uses<dyn VolumeHost>,
    params: Params,
) -> Result<Json<VolumesPruned>, Refusal> {
    let filters = params.filters(PRUNE_FILTERS)?;
    let all = filters.switch("all")?.unwrap_or_default();
    let needed = if all { volume_host.volumes_needed().await? } else { BTreeSet::new() };
    let unused = volume_host
        .volumes()
        .await
        .into_iter()
        .filter(|(volume, used)| !used && !needed.contains(&volume.name));
    let wanted = unused.filter(|(volume, _)| goes(volume, all, &filters)).map(|(volume, _)| volume.name);
    let (names, space_reclaimed) = volume_host.volumes_prune(wanted.collect()).await?;
    Ok(Json(VolumesPruned { volumes_deleted: Some(names), space_reclaimed }))
}

fn goes(volume: &Volume, all: bool, filters: &Filters) -> bool {
    let labels = volume.labels.clone().unwrap_or_default();
    (all || labels.contains_key(ANONYMOUS)) && filters.labels("label", &labels)
}
