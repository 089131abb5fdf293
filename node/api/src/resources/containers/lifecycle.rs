//! Creates, starts, stops and removes containers of this node.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::Response;
use futures::stream;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::{ContainerHost, ExecHost, LifecycleHost};
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::http::body::{JsonBody, json_line, streamed};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::time_parameter::parse_time;
use skep_api_base::views::warnings;
use skep_model::{StandaloneSpec, WaitCondition};
use skep_rest::{ContainerCreate, ContainerCreated, ContainersPruned, ExitResult};

use crate::resources::published_ports::firewall_warnings;

const PRUNE_FILTERS: &[&str] = &["label", "label!", "until"];

/// `POST /containers/create`.
pub(crate) async fn create(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    lifecycle_host: Uses<dyn LifecycleHost>,
    params: Params,
    JsonBody(body): JsonBody<ContainerCreate>,
) -> Result<(StatusCode, Json<ContainerCreated>), Refusal> {
    let warnings =
        body.host_config.as_ref().map(|wanted| warnings::of_container(&daemon_host.facts().host, wanted));
    let mut spec = StandaloneSpec::try_from(body)?;
    params.get("platform").unwrap_or_default().clone_into(&mut spec.platform);
    let id = lifecycle_host.container_create(params.get("name"), &spec).await?;
    let mut warnings = warnings.unwrap_or_default();
    if let skep_model::StandaloneNetwork::Named(places) = &spec.network {
        warnings.extend(skep_model::LinkOptions::warnings(places.iter().map(|place| &place.options)));
    }
    warnings.extend(
        api.managing()
            .into_iter()
            .flat_map(|it| warnings::of_mounts(&it.view(), it.node, &spec.container.mounts)),
    );
    warnings.extend(firewall_warnings(&*daemon_host, &spec.ports).await);
    Ok((StatusCode::CREATED, Json(ContainerCreated { id, warnings })))
}

/// `POST /containers/{id}/start`.
pub(crate) async fn start(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    if let Some(checkpoint) = params.get("checkpoint") {
        return Err(Refusal::unsupported(format!("starting from a checkpoint ({checkpoint})")));
    }
    Ok(changed(lifecycle_host.container_start(&reference).await?))
}

/// `POST /containers/{id}/stop`.
pub(crate) async fn stop(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let grace = grace(&params)?;
    Ok(changed(lifecycle_host.container_stop(&reference, grace, params.get("signal")).await?))
}

/// `POST /containers/{id}/restart`.
pub(crate) async fn restart(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let grace = grace(&params)?;
    lifecycle_host.container_restart(&reference, grace, params.get("signal")).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /containers/{id}/kill`.
pub(crate) async fn kill(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    lifecycle_host.container_kill(&reference, params.get("signal").unwrap_or_default()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /containers/{id}/wait`. The response starts at once, so that the client knows that the wait has
/// begun.
pub(crate) async fn wait(
    api: Api,
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let condition = match params.get("condition") {
        None | Some("not-running") => WaitCondition::NotRunning,
        Some("next-exit") => WaitCondition::NextExit,
        Some("removed") => WaitCondition::Removed,
        Some(other) => return Err(Refusal::malformed(format!("invalid condition: \"{other}\""))),
    };
    let ended = lifecycle_host.container_wait(&reference, condition)?;
    let answer = async move {
        let status_code = ended.await;
        json_line(&ExitResult { status_code })
    };
    let shutdown = Box::pin(api.shutdown.clone().cancelled_owned());
    Ok(streamed("application/json", futures::StreamExt::take_until(stream::once(answer), shutdown)))
}

/// `POST /containers/{id}/resize`.
pub(crate) async fn resize(
    exec_host: Uses<dyn ExecHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let size = |key: &str| {
        let text = params.get(key).unwrap_or_default();
        let wrong = |_| Refusal::malformed(format!("invalid value '{text}' for {key}: use a number"));
        text.parse::<u16>().map_err(wrong)
    };
    exec_host.container_resize(&reference, size("h")?, size("w")?).await?;
    Ok(StatusCode::OK)
}

/// `DELETE /containers/{id}?force=&v=`. With `v`, the container's anonymous volumes are removed too.
pub(crate) async fn remove(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    params.refuse("link", "removing links (link=1)")?;
    lifecycle_host.container_remove(&reference, params.flag("force"), params.flag("v")).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /containers/prune`.
pub(crate) async fn prune(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    lifecycle_host: Uses<dyn LifecycleHost>,
    params: Params,
) -> Result<Json<ContainersPruned>, Refusal> {
    let filters = params.filters(PRUNE_FILTERS)?;
    let until = filters.values("until").and_then(|all| all.first().cloned());
    let until = until.map(|text| parse_time("until", &text, api.env.now())).transpose()?;
    let wanted = container_host.containers().into_iter().filter(|container| {
        let age = until.is_none_or(|until| container.created < seconds(until.as_nanos()));
        age && filters.labels("label", &container.labels)
    });
    let wanted = wanted.map(|container| container.id).collect();
    let (removed, space_reclaimed) = lifecycle_host.containers_prune(wanted).await?;
    let containers_deleted = (!removed.is_empty()).then_some(removed);
    Ok(Json(ContainersPruned { containers_deleted, space_reclaimed }))
}

fn seconds(nanos: u64) -> i64 {
    i64::try_from(nanos / 1_000_000_000).unwrap_or(i64::MAX)
}

/// Status 304 means that the container was already in the requested state.
fn changed(changed: bool) -> StatusCode {
    if changed { StatusCode::NO_CONTENT } else { StatusCode::NOT_MODIFIED }
}

/// Parses the seconds between the stop signal and SIGKILL. -1 means no limit, which is the maximum that Skep
/// allows.
fn grace(params: &Params) -> Result<Option<Duration>, Refusal> {
    match params.get("t") {
        None => Ok(None),
        Some("-1") => Ok(Some(skep_model::limits::STOP_GRACE_MAX)),
        Some(text) => text.parse().map(|seconds| Some(Duration::from_secs(seconds))).map_err(|_| {
            Refusal::malformed(format!("invalid value '{text}' for t: use a number of seconds"))
        }),
    }
}
