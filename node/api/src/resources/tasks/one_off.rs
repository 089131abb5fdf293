//! One-off commands. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::tasks::find_task;
use skep_model::{ExecSpec, TaskState};
use skep_rest::{ExecCreated, OneOffCreate};

use crate::exec::{Exec, ExecInstances, Target};
use crate::resources::containers::exec::{made, new_id};

/// `POST /services/{id}/run`: returns the id of the command's task.
pub(crate) async fn create(
    api: Api,
    Path(service): Path<String>,
    JsonBody(body): JsonBody<OneOffCreate>,
) -> Result<(StatusCode, Json<ExecCreated>), Refusal> {
    let task = api.reading().await?.control.create_one_off(&service, &body.into()).await?;
    Ok((StatusCode::CREATED, Json(ExecCreated { id: task.to_string() })))
}

/// `POST /tasks/{id}/attach`: returns an exec instance for a command that is ready. Starting that starts the command.
pub(crate) async fn attach(
    api: Api,
    execs: Uses<ExecInstances>,
    Path(reference): Path<String>,
) -> Result<(StatusCode, Json<ExecCreated>), Refusal> {
    let view = api.reading().await?.view();
    let task = find_task(&view, &reference)?;
    let waits = view.is_one_off(task.service) && [task.desired, task.status.state] == [TaskState::Ready; 2];
    let Some((node, spec)) = task.node.zip(view.task_spec(task)).filter(|_| waits) else {
        let message = format!("task {} is not a one-off command that waits for its client", task.id);
        return Err(Refusal::new(StatusCode::CONFLICT, message));
    };
    let container = &spec.task.container;
    let process = ExecSpec { tty: container.tty, stdin: container.open_stdin, ..ExecSpec::default() };
    made(&api, &execs, Exec::of(new_id(&api), Target::OneOff(node, task.id), process)).await
}

/// `POST /tasks/{id}/stop`.
pub(crate) async fn stop(api: Api, Path(reference): Path<String>) -> Result<StatusCode, Refusal> {
    let managing = api.reading().await?;
    let task = find_task(&managing.view(), &reference)?.id;
    managing.control.stop_one_off(task).await?;
    Ok(StatusCode::NO_CONTENT)
}
