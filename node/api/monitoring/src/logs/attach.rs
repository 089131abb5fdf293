//! Attaches clients to a container's output and input. They can attach before the container is started.

use axum::Extension;
use axum::extract::{Path, Request};
use axum::http::header;
use axum::response::Response;
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use serde_json::Value;
use skep_api_base::host::containers::{Console, ContainerHost, ExecHost};
use skep_api_base::host::logs::LogOptions;
use skep_api_base::http::body::streamed;
use skep_api_base::http::hijack::{InputEnd, detach_keys, switching, taken_over, type_in};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::version::ApiVersion;
use skep_api_base::uses;
use skep_model::DetachKeys;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc::Sender;

use super::answer::LogFormat;
use super::frame::{failure, framed};
use super::merge::{LogMerge, LogSource};
use super::request::LogRequest;

/// Takes a container's input.
type Input = Sender<Vec<u8>>;

uses! {
    /// What attaching to a container needs.
    pub Attach { containers: dyn ContainerHost, exec: dyn ExecHost }
}

/// `POST /containers/{id}/attach`. Docker's clients upgrade the connection (status 101) and send input over
/// it. Other clients read the output as a streamed body.
pub async fn attach(
    parts: Attach,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
    request: Request,
) -> Result<Response, Refusal> {
    let api = &parts.api;
    let container = parts.containers.container(&reference)?;
    let has = |key: &str| container.config.get(key).and_then(Value::as_bool).unwrap_or_default();
    let upgrades = request.headers().contains_key(header::UPGRADE);
    // Input travels only over an upgraded connection, and only to a container that reads it. Other clients get
    // the output alone, as in Docker.
    let (terminal, types) = (has("Tty"), params.flag("stdin") && upgrades && has("OpenStdin"));
    let form = LogFormat { request: LogRequest::attached(&params)?, version, terminal };
    let keys = Some(detach_keys(params.get("detachKeys").unwrap_or_default())?).filter(|_| terminal);
    let (pieces, input) = match params.flag("logs") {
        true if !params.flag("stream") => (logged(&parts, &container.id, form.clone(), 0).await?, None),
        with_log => live(&parts, &container.id, form.clone(), types, with_log).await?,
    };
    if !upgrades {
        return Ok(streamed(form.content_type(), pieces));
    }
    let (taken, shutdown, env) = (hyper::upgrade::on(request), api.shutdown.clone(), api.env.clone());
    let copying = async move {
        let copied = async {
            match taken_over(&env, taken).await {
                Ok(connection) => carry(connection, pieces, input, keys).await,
                Err(error) => tracing::debug!(%error, "a client did not upgrade its connection"),
            }
        };
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            () = copied => {}
        }
    };
    api.env.spawn("attached", copying).detach();
    Ok(switching(form.content_type()))
}

/// The container's output from now on, which does not pass through its log, and with `types` its input.
/// `with_log` puts what it wrote before in front.
async fn live(
    parts: &Attach,
    container: &str,
    form: LogFormat,
    types: bool,
    with_log: bool,
) -> Result<(BoxStream<'static, Bytes>, Option<Input>), Refusal> {
    let Console { output, input, since_ns } =
        parts.exec.container_console(container, types, with_log).await?;
    let past = if with_log {
        logged(parts, container, form.clone(), since_ns).await?
    } else {
        futures::stream::empty().boxed()
    };
    let shown = output.filter_map(move |piece| {
        std::future::ready(match piece {
            Ok((origin, _)) if !form.request.wants_origin(origin) => None,
            Ok((origin, bytes)) => Some(if form.terminal { bytes } else { framed(origin, &bytes) }),
            Err(error) => Some(failure(&error)),
        })
    });
    Ok((
        past.chain(shown).take_until(parts.api.shutdown.clone().cancelled_owned()).boxed(),
        types.then_some(input),
    ))
}

/// The lines of the container's log before a time; all for 0.
async fn logged(
    parts: &Attach,
    container: &str,
    form: LogFormat,
    until_ns: u64,
) -> Result<BoxStream<'static, Bytes>, Refusal> {
    let lines =
        parts.containers.container_logs(container, LogOptions { until_ns, ..LogOptions::default() }).await?;
    Ok(form.pieces(&parts.api, LogMerge::ending(vec![LogSource::new("", lines)])).boxed())
}

/// Copies data until the output ends, or the client detaches or stops reading. The end of the client's input
/// does not end the connection.
async fn carry(
    connection: impl AsyncRead + AsyncWrite,
    pieces: BoxStream<'static, Bytes>,
    input: Option<Input>,
    keys: Option<DetachKeys>,
) {
    let (reading, writing) = tokio::io::split(connection);
    let typing = async {
        if let Some(input) = input
            && type_in(reading, keys, &input, |bytes| bytes).await == InputEnd::Detach
        {
            return;
        }
        std::future::pending::<()>().await
    };
    tokio::select! {
        biased;
        () = typing => {}
        () = copy(writing, pieces) => {}
    }
}

async fn copy(mut writing: impl AsyncWrite + Unpin, mut pieces: BoxStream<'static, Bytes>) {
    while let Some(piece) = pieces.next().await {
        if writing.write_all(&piece).await.is_err() {
            return;
        }
    }
    // An error means that the client has disconnected.
    let _ = writing.shutdown().await;
}
