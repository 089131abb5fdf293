//! Reports what containers use, once or again and again.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::ContainerStats;

/// Time between two answers, as in Docker.
const PAUSE: Duration = Duration::from_secs(1);

/// `GET /containers/{id}/stats?stream=&one-shot=`. Without `stream`, a single answer follows after a second, because the
/// use of CPUs is a difference; with `one-shot`, it comes at once and lacks that.
pub(crate) async fn stats(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let first = container_host.container_stats(&reference).await?;
    if params.get("stream").is_none() || params.flag("stream") {
        let stop = Box::pin(api.shutdown.clone().cancelled_owned());
        return Ok(streamed(
            "application/json",
            endless(api, container_host, first).take_until(stop).map(|one| json_line(&one)),
        ));
    }
    if params.flag("one-shot") || first.cpu_stats.online_cpus == 0 {
        return Ok(Json(first).into_response());
    }
    api.env.sleep(PAUSE).await;
    Ok(Json(next(&*container_host, &first).await?).into_response())
}

/// The first answer, and further ones until the container is gone.
fn endless(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    first: ContainerStats,
) -> impl futures::Stream<Item = ContainerStats> + Send {
    let later =
        stream::unfold((api, container_host, first.clone()), |(api, container_host, before)| async move {
            api.env.sleep(PAUSE).await;
            let stats = next(&*container_host, &before).await.ok()?;
            Some((stats.clone(), (api, container_host, stats)))
        });
    stream::iter([first]).chain(later)
}

async fn next(
    container_host: &dyn ContainerHost,
    before: &ContainerStats,
) -> Result<ContainerStats, Refusal> {
    let stats = container_host.container_stats(&before.id).await?;
    Ok(ContainerStats { preread: before.read.clone(), precpu_stats: before.cpu_stats.clone(), ..stats })
}
