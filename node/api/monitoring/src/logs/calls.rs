//! The calls that read logs of containers, tasks and services.

use axum::Extension;
use axum::extract::Path;
use axum::response::Response;
use serde_json::Value;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::version::ApiVersion;
use skep_api_base::views::tasks::find_task;
use skep_model::{ServiceId, TaskState, deadlines};
use skep_store::{FindError, View};

use super::answer::LogFormat;
use super::kept_services;
use super::merge::{LogMerge, LogSource};
use super::request::LogRequest;
use super::service_log::ServiceLog;

/// `GET /containers/{id}/logs`.
pub async fn container(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
) -> Result<Response, Refusal> {
    let inspected = container_host.container(&reference)?;
    let request = LogRequest::new(&params, api.env.now())?;
    let terminal = inspected.config.get("Tty").and_then(Value::as_bool).unwrap_or_default();
    let lines = container_host.container_logs(&inspected.id, request.options).await?;
    let form = LogFormat { request, version, terminal };
    Ok(form.answer(&api, LogMerge::ending(vec![LogSource::new("", lines)])))
}

/// `GET /tasks/{id}/logs`. With `kept`, also of a task of which managers have only a record.
pub async fn task(
    api: Api,
    Uses(containers): Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
) -> Result<Response, Refusal> {
    let view = api.reading().await?.view();
    let request = LogRequest::new(&params, api.env.now())?;
    // The record of a removed service may be from an earlier stack with the caller's name.
    let record = reference.parse().ok().and_then(|id| view.task_record(id));
    let record =
        record.filter(|it| request.kept && (view.owner(it.service).is_some() || api.confined().is_none()));
    let (id, service, node, name, terminal) = match (find_task(&view, &reference), record) {
        (Err(_), Some(record)) => {
            let terminal = view.owner(record.service).is_some_and(|it| it.spec.task.container.tty);
            (record.id, record.service, record.node, record.service_name.as_str(), terminal)
        }
        (task, _) => {
            let (task, spec) = task.map(|task| (task, view.task_spec(task)))?;
            let state = task.status.state;
            if state < TaskState::Starting && containers.task_container(task.id).is_none() {
                return Err(Refusal::not_found(format!("task {} is {state} and has no log", task.id)));
            }
            let terminal = spec.is_some_and(|spec| spec.task.container.tty);
            (task.id, task.service, task.node, spec.map_or("", |spec| &spec.name), terminal)
        }
    };
    let node = node.and_then(|node| view.node(node));
    let node = node.ok_or_else(|| Refusal::not_found(format!("task {id} is on no node and has no log")))?;
    let lines = ServiceLog::new(&api, containers, service, name, &request).of_task(id, node);
    Ok(LogFormat { request, version, terminal }.answer(&api, lines))
}

/// `GET /services/{id}/logs`: the logs of the service's tasks on all nodes.
pub async fn service(
    api: Api,
    Uses(containers): Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
) -> Result<Response, Refusal> {
    let view = api.reading().await?.view();
    let request = LogRequest::new(&params, api.env.now())?;
    let (service, name, terminal) = match view.find_service(&reference) {
        Ok(service) => (service.id, service.spec.name.clone(), service.spec.task.container.tty),
        // Nothing tells whose a removed service was, so only those with all rights read its log.
        Err(missing @ FindError::NotFound { .. }) if request.kept && api.confined().is_none() => {
            removed(&api, &view, &reference).await.map(|(id, name)| (id, name, false)).ok_or(missing)?
        }
        Err(error) => return Err(error.into()),
    };
    let lines = ServiceLog::new(&api, containers, service, &name, &request).of_all_nodes()?;
    Ok(LogFormat { request, version, terminal }.answer(&api, lines))
}

/// The id and name of the last removed service with this id or name of which a node keeps logs.
async fn removed(api: &Api, view: &View, reference: &str) -> Option<(ServiceId, String)> {
    let nodes = view.nodes().map(|node| node.id).collect();
    let found = kept_services(api, nodes, reference, deadlines::RELAY_BEGUN).await;
    let (_, last) = found.into_iter().max_by_key(|(_, service)| service.since_ns)?;
    Some((last.id.parse().ok()?, last.name))
}
