//! Runs commands in containers.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, Request};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::{ContainerHost, ExecHost};
use skep_api_base::host::swarm::SwarmState;
use skep_api_base::http::body::{JsonBody, streamed};
use skep_api_base::http::hijack::{switching, taken_over};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::tasks::find_task;
use skep_model::{CallPiece, TaskState};
use skep_rest::{ExecCreate, ExecCreated, ExecInspect, ExecProcess, ExecStart};

use crate::access::record;
use crate::exec::{Exec, ExecInstances, Target, carry, drain, output};

const RAW: &str = "application/vnd.docker.raw-stream";
const MULTIPLEXED: &str = "application/vnd.docker.multiplexed-stream";

/// `POST /containers/{id}/exec`.
pub(crate) async fn create(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    execs: Uses<ExecInstances>,
    Path(reference): Path<String>,
    JsonBody(body): JsonBody<ExecCreate>,
) -> Result<(StatusCode, Json<ExecCreated>), Refusal> {
    let container = container_host.container(&reference)?;
    let exec = Exec::new(new_id(&api), Target::Here(container.id.clone()), body)?;
    if !container.state.running {
        let message = format!("container {} is not running", container.id);
        return Err(Refusal::new(StatusCode::CONFLICT, message));
    }
    if container.state.paused {
        let message = format!("Container {reference} is paused, unpause the container before exec");
        return Err(Refusal::new(StatusCode::CONFLICT, message));
    }
    made(&api, &execs, exec).await
}

/// `POST /tasks/{id}/exec`: runs a command in a task's container on any node. Docker has no such call.
pub(crate) async fn create_in_task(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    execs: Uses<ExecInstances>,
    Path(reference): Path<String>,
    JsonBody(body): JsonBody<ExecCreate>,
) -> Result<(StatusCode, Json<ExecCreated>), Refusal> {
    let view = api.reading().await?.view();
    let task = find_task(&view, &reference)?;
    let state = task.status.state;
    let node = task.node.filter(|_| matches!(state, TaskState::Starting | TaskState::Running));
    let Some(node) = node else {
        let message = format!("task {} is {state}: it has no running container", task.id);
        return Err(Refusal::new(StatusCode::CONFLICT, message));
    };
    let here = matches!(api.swarm.swarm(), SwarmState::Member(own) if own.node == node);
    let target = match container_host.task_container(task.id) {
        Some(container) => Target::Here(container),
        None if here => return Err(Refusal::not_found(format!("task {} has no container", task.id))),
        None => Target::There(node, task.id),
    };
    made(&api, &execs, Exec::new(new_id(&api), target, body)?).await
}

pub(crate) fn new_id(api: &Api) -> String {
    let random = api.env.random();
    format!("{:032x}{:032x}", random.id(), random.id())
}

/// The arguments are not recorded, because they may hold a password.
pub(crate) async fn made(
    api: &Api,
    execs: &ExecInstances,
    mut exec: Exec,
) -> Result<(StatusCode, Json<ExecCreated>), Refusal> {
    record::access(api, exec.spec.command.command.first().map_or("", String::as_str)).await?;
    let id = exec.id.clone();
    exec.owner = api.call.as_ref().and_then(|call| call.caller.credential);
    execs.add(exec);
    Ok((StatusCode::CREATED, Json(ExecCreated { id })))
}

/// Events show the ids of commands, so knowing one is not enough.
fn find(api: &Api, execs: &ExecInstances, id: &str) -> Result<Arc<Exec>, Refusal> {
    let exec = execs.find(id)?;
    match api.confined().is_none_or(|call| call.caller.credential == exec.owner) {
        true => Ok(exec),
        false => Err(Refusal::denied("permission denied: somebody else has created this exec instance")),
    }
}

/// `POST /exec/{id}/start`: runs the command, detached or with its output in the answer. If the client upgrades
/// its connection (status 101), that carries input and output.
pub(crate) async fn start(
    api: Api,
    exec_host: Uses<dyn ExecHost>,
    execs: Uses<ExecInstances>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let exec = find(&api, &execs, &id)?;
    let (mut parts, body) = request.into_parts();
    let taken = parts.extensions.remove::<hyper::upgrade::OnUpgrade>();
    let wants = parts.headers.contains_key(header::UPGRADE);
    let JsonBody(options) = JsonBody::<ExecStart>::read(body).await?;
    exec.claim()?;
    let line = match exec.start(&api, &*exec_host).await {
        Ok(line) => line,
        Err(refused) if options.detach => return Err(refused),
        // Docker's client shows no error that comes instead of the output, so the reason is the output.
        Err(refused) => exec.not_started(&refused.message),
    };
    if let Some([rows, columns]) = options.console_size.filter(|_| exec.spec.tty) {
        // An error means that the command has ended already.
        let _ = line.outgoing.send(CallPiece::Resize { rows, columns }).await;
    }
    if options.detach {
        api.env.spawn("exec", async move { drain(&exec, line.incoming).await }).detach();
        return Ok(StatusCode::OK.into_response());
    }
    let kind = if options.tty { RAW } else { MULTIPLEXED };
    let Some(taken) = taken.filter(|_| wants) else {
        return Ok(streamed(kind, output(&api.env, exec, options.tty, line)));
    };
    let (shutdown, env) = (api.shutdown.clone(), api.env.clone());
    let carrying = async move {
        let carried = async {
            match taken_over(&env, taken).await {
                Ok(connection) => carry(exec, options.tty, line, connection).await,
                Err(error) => tracing::debug!(%error, "a client did not upgrade its connection"),
            }
        };
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            () = carried => {}
        }
    };
    api.env.spawn("exec", carrying).detach();
    Ok(switching(kind))
}

/// `GET /exec/{id}/json`.
pub(crate) async fn inspect(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    execs: Uses<ExecInstances>,
    Path(id): Path<String>,
) -> Result<Json<ExecInspect>, Refusal> {
    let mut shown = shown(&find(&api, &execs, &id)?);
    if shown.process_config.user.is_empty()
        && let Ok(container) = container_host.container(&shown.container_id)
    {
        container.config["User"].as_str().unwrap_or_default().clone_into(&mut shown.process_config.user);
    }
    Ok(Json(shown))
}

/// `POST /exec/{id}/resize?h=&w=`.
pub(crate) async fn resize(
    api: Api,
    execs: Uses<ExecInstances>,
    Path(id): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let exec = find(&api, &execs, &id)?;
    let number = |key: &str| {
        let text = params.get(key).unwrap_or_default();
        text.parse()
            .map_err(|_| Refusal::malformed(format!("invalid value '{text}' for {key}: use a number")))
    };
    let (rows, columns) = (number("h")?, number("w")?);
    if let Some(input) = exec.input() {
        // An error means that the command has ended.
        let _ = input.send(CallPiece::Resize { rows, columns }).await;
    }
    Ok(StatusCode::OK)
}

fn shown(exec: &Arc<Exec>) -> ExecInspect {
    let (program, arguments) = match exec.spec.command.command.as_slice() {
        [program, arguments @ ..] => (program.clone(), arguments.to_vec()),
        [] => Default::default(),
    };
    let container_id = match &exec.target {
        Target::Here(container) => container.clone(),
        Target::There(..) | Target::OneOff(..) => String::new(),
    };
    ExecInspect {
        id: exec.id.clone(),
        running: exec.is_running(),
        exit_code: exec.exit_code(),
        container_id,
        process_config: ExecProcess {
            tty: exec.spec.tty,
            entrypoint: program,
            arguments,
            privileged: false,
            user: exec.spec.command.user.clone(),
        },
        open_stdout: exec.outputs.0,
        open_stderr: exec.outputs.1,
        can_remove: false,
        open_stdin: exec.spec.stdin,
    }
}
