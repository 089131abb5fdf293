//! Renames, pauses and looks into containers, and makes images of them.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use serde_json::{Value, json};
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::{ContainerHost, LifecycleHost};
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::files::{ContainerCommit, FileHost};
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{ContainerCreate, ContainerUpdated, HostConfig};

use crate::resources::images::archives::target;

/// `POST /containers/{id}/rename?name=`.
pub(crate) async fn rename(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let name = params
        .get("name")
        .ok_or_else(|| Refusal::malformed("the new name is missing: send it as ?name=NAME"))?;
    lifecycle_host.container_rename(&reference, name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /containers/{id}/pause`.
pub(crate) async fn pause(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
) -> Result<StatusCode, Refusal> {
    lifecycle_host.container_pause(&reference, true).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /containers/{id}/unpause`.
pub(crate) async fn unpause(
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
) -> Result<StatusCode, Refusal> {
    lifecycle_host.container_pause(&reference, false).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /containers/{id}/top`.
pub(crate) async fn top(
    container_host: Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<Value>, Refusal> {
    if let Some(columns) = params.get("ps_args").filter(|columns| *columns != "-ef") {
        return Err(Refusal::unsupported(format!("choosing the columns of a process list ({columns})")));
    }
    let found = container_host.container_processes(&reference).await?;
    Ok(Json(json!({ "Titles": found.titles, "Processes": found.rows })))
}

/// `POST /containers/{id}/update`.
pub(crate) async fn update(
    daemon_host: Uses<dyn DaemonHost>,
    lifecycle_host: Uses<dyn LifecycleHost>,
    Path(reference): Path<String>,
    JsonBody(update): JsonBody<HostConfig>,
) -> Result<Json<ContainerUpdated>, Refusal> {
    let warnings = skep_api_base::views::warnings::of_container(&daemon_host.facts().host, &update);
    lifecycle_host.container_update(&reference, update).await?;
    Ok(Json(ContainerUpdated { warnings: Some(warnings) }))
}

/// `POST /commit?container=&repo=&tag=`. The body may have settings for the image, which `changes` override.
pub(crate) async fn commit(
    file_host: Uses<dyn FileHost>,
    params: Params,
    JsonBody(config): JsonBody<ContainerCreate>,
) -> Result<(StatusCode, Json<Value>), Refusal> {
    let text = |key: &str| params.get(key).unwrap_or_default().to_owned();
    let changes = params.all("changes").flat_map(str::lines).filter(|line| !line.trim().is_empty());
    let commit = ContainerCommit {
        container: text("container"),
        name: target(&params),
        comment: text("comment"),
        author: text("author"),
        changes: instructions(config).into_iter().chain(changes.map(str::to_owned)).collect(),
        pause: params.get("pause").is_none() || params.flag("pause"),
    };
    let id = file_host.container_commit(commit).await?;
    Ok((StatusCode::CREATED, Json(json!({ "Id": id }))))
}

/// Settings of an image as instructions of a Dockerfile.
fn instructions(config: ContainerCreate) -> Vec<String> {
    let quoted = |text: &String| format!("'{}'", text.replace('\'', r#"'"'"'"#));
    let commands = [("ENTRYPOINT", config.entrypoint), ("CMD", config.cmd)];
    let commands =
        commands.into_iter().filter_map(|(word, words)| Some(format!("{word} {}", json!(words?.list()))));
    let variables = config.env.iter().flatten().filter_map(|entry| entry.split_once('='));
    let variables =
        variables.map(|(name, value)| format!("ENV {}={}", quoted(&name.into()), quoted(&value.into())));
    let labels =
        config.labels.iter().flatten().map(|(key, value)| format!("LABEL {}={}", quoted(key), quoted(value)));
    let ports = config.exposed_ports.iter().flatten().map(|(port, _)| ("EXPOSE", port));
    let volumes = config.volumes.iter().flatten().map(|(path, _)| ("VOLUME", path));
    let single =
        [("USER", &config.user), ("WORKDIR", &config.working_dir), ("STOPSIGNAL", &config.stop_signal)];
    let words = ports.chain(volumes).chain(single).filter(|(_, text)| !text.is_empty());
    commands
        .chain(variables)
        .chain(labels)
        .chain(words.map(|(word, text)| format!("{word} {}", quoted(text))))
        .collect()
}
