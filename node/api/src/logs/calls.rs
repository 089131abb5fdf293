//! The calls that read logs of containers, tasks and services.

use axum::Extension;
use axum::extract::Path;
use axum::response::Response;
use serde_json::Value;

use super::answer::LogFormat;
use super::merge::{LogMerge, LogSource};
use super::request::LogRequest;
use super::task_logs::{self, TaskLogs};
use crate::context::api::Api;
use crate::context::uses::Uses;
use crate::host::containers::ContainerHost;
use crate::http::params::Params;
use crate::http::refusal::Refusal;
use crate::http::version::ApiVersion;
use crate::views::tasks::find_task;

/// `GET /containers/{id}/logs`.
pub(crate) async fn container(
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

/// `GET /tasks/{id}/logs`.
pub(crate) async fn task(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
) -> Result<Response, Refusal> {
    let view = api.reading().await?.view();
    let task = find_task(&view, &reference)?;
    let request = LogRequest::new(&params, api.env.now())?;
    let Some(source) = task_logs::open(&api, &*container_host, &view, task, request.options).await else {
        let state = task.status.state;
        return Err(Refusal::not_found(format!("task {} is {state} and has no log", task.id)));
    };
    let terminal = view.task_spec(task).is_some_and(|spec| spec.task.container.tty);
    let form = LogFormat { request, version, terminal };
    Ok(form.answer(&api, LogMerge::ending(vec![source])))
}

/// `GET /services/{id}/logs`: the logs of the service's tasks on all nodes.
pub(crate) async fn service(
    api: Api,
    Uses(containers): Uses<dyn ContainerHost>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
) -> Result<Response, Refusal> {
    let managing = api.reading().await?;
    let view = managing.view();
    let service = view.find_service(&reference)?;
    let (service, terminal) = (service.id, service.spec.task.container.tty);
    let request = LogRequest::new(&params, api.env.now())?;
    let mut task_logs = TaskLogs::new(api.clone(), containers, managing.control, service, request.options);
    let sources = task_logs.look().await;
    let merge = match request.options.follow {
        true => LogMerge::live(sources, task_logs.later()),
        false => LogMerge::ending(sources),
    };
    Ok(LogFormat { request, version, terminal }.answer(&api, merge))
}
