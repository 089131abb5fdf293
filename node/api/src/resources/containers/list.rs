//! Lists and inspects containers of this node.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::files::FileHost;
use skep_api_base::host::images::ImageHost;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{ContainerInspect, ContainerSummary};

use super::filters::ContainerFilters;
use crate::exec::ExecInstances;
use crate::resources::system::disk_usage;

/// `GET /containers/json`.
pub(crate) async fn list(
    container_host: Uses<dyn ContainerHost>,
    file_host: Uses<dyn FileHost>,
    image_host: Uses<dyn ImageHost>,
    params: Params,
) -> Result<Json<Vec<ContainerSummary>>, Refusal> {
    let filters = ContainerFilters::of(&params)?;
    let limit = limit(&params)?;
    let all = params.flag("all") || limit.is_some() || filters.ask_for_states();
    let shown = |container: &ContainerSummary| {
        (all || matches!(container.state.as_str(), "running" | "paused" | "restarting"))
            && filters.fit(container)
    };
    let found =
        container_host.containers().into_iter().filter(shown).take(limit.unwrap_or(usize::MAX)).collect();
    if !params.flag("size") {
        return Ok(Json(found));
    }
    let (used, images) = (file_host.disk_use(true, false).await?, image_host.images().await?);
    Ok(Json(disk_usage::sized(found, &images, &used)))
}

/// `GET /containers/{id}/json`.
pub(crate) async fn inspect(
    container_host: Uses<dyn ContainerHost>,
    file_host: Uses<dyn FileHost>,
    image_host: Uses<dyn ImageHost>,
    execs: Uses<ExecInstances>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<ContainerInspect>, Refusal> {
    let mut container = container_host.container(&reference)?;
    container.exec_ids = Some(execs.open_in(&container.id)).filter(|ids| !ids.is_empty());
    if !params.flag("size") {
        return Ok(Json(container));
    }
    let own = container_host.containers().into_iter().filter(|one| one.id == container.id).collect();
    let (used, images) = (file_host.disk_use(true, false).await?, image_host.images().await?);
    let sized = disk_usage::sized(own, &images, &used).pop().unwrap_or_default();
    Ok(Json(ContainerInspect { size_rw: sized.size_rw, size_root_fs: sized.size_root_fs, ..container }))
}

/// The maximum number of containers to list, newest first. 0 and -1 mean all, as in Docker.
fn limit(params: &Params) -> Result<Option<usize>, Refusal> {
    match params.get("limit") {
        None | Some("0" | "-1") => Ok(None),
        Some(text) => text
            .parse()
            .map(Some)
            .map_err(|_| Refusal::malformed(format!("invalid value '{text}' for limit: use a number"))),
    }
}
