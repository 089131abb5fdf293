//! Attaches clients to a container's output and input. They can attach before the container is started.

use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::header;
use axum::response::Response;
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc::Sender;

use super::answer::LogForm;
use super::frame::{failure, framed};
use super::merge::{Merge, Source};
use super::request::LogRequest;
use crate::api::Api;
use crate::body::streamed;
use crate::host::Console;
use crate::log_line::LogOptions;
use crate::params::Params;
use crate::refusal::Refusal;
use crate::taken_over::{switching, taken_over};
use crate::version::ApiVersion;

/// Bytes of input read at once.
const TYPED_BYTES: usize = 16 * 1024;

/// Takes a container's input.
type Input = Sender<Vec<u8>>;

/// `POST /containers/{id}/attach`. Docker's clients upgrade the connection (status 101) and send input over
/// it. Other clients read the output as a streamed body.
pub(crate) async fn attach(
    State(api): State<Api>,
    Path(reference): Path<String>,
    Extension(version): Extension<ApiVersion>,
    params: Params,
    request: Request,
) -> Result<Response, Refusal> {
    let container = api.host.container(&reference)?;
    let has = |key: &str| container.config.get(key).and_then(Value::as_bool).unwrap_or_default();
    let upgrades = request.headers().contains_key(header::UPGRADE);
    // Input travels only over an upgraded connection, and only to a container that reads it. Other clients get
    // the output alone, as in Docker.
    let (terminal, types) = (has("Tty"), params.flag("stdin") && upgrades && has("OpenStdin"));
    let form = LogForm { request: LogRequest::attached(&params, api.env.now())?, version, terminal };
    if terminal || types {
        params
            .refuse("logs", "what a container with a terminal or a standard input wrote before (logs=1)")?;
    }
    let runs = matches!(container.state.status.as_str(), "running" | "paused");
    let (pieces, input) = match params.flag("logs") {
        false => live(&api, &container.id, form, types).await?,
        // Only the log knows exactly where its past ends while the container writes.
        true if runs => (
            logged(&api, &container.id, form, LogOptions { follow: true, ..LogOptions::default() }).await?,
            None,
        ),
        true => {
            let past = LogOptions { until_ns: api.env.now().as_nanos(), ..LogOptions::default() };
            let (later, _) = live(&api, &container.id, form, false).await?;
            (logged(&api, &container.id, form, past).await?.chain(later).boxed(), None)
        }
    };
    if !upgrades {
        return Ok(streamed(form.content_type(), pieces));
    }
    let (taken, shutdown, env) = (hyper::upgrade::on(request), api.shutdown.clone(), api.env.clone());
    let copying = async move {
        let copied = async {
            match taken_over(&env, taken).await {
                Ok(connection) => carry(connection, pieces, input).await,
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
async fn live(
    api: &Api,
    container: &str,
    form: LogForm,
    types: bool,
) -> Result<(BoxStream<'static, Bytes>, Option<Input>), Refusal> {
    let Console { output, input } = api.host.container_console(container, types).await?;
    let shown = output.filter_map(move |piece| {
        std::future::ready(match piece {
            Ok((origin, _)) if !form.request.wants_origin(origin) => None,
            Ok((origin, bytes)) => Some(if form.terminal { bytes } else { framed(origin, &bytes) }),
            Err(error) => Some(failure(&error)),
        })
    });
    Ok((shown.take_until(api.shutdown.clone().cancelled_owned()).boxed(), types.then_some(input)))
}

/// Lines of the container's log.
async fn logged(
    api: &Api,
    container: &str,
    form: LogForm,
    options: LogOptions,
) -> Result<BoxStream<'static, Bytes>, Refusal> {
    let lines = api.host.container_logs(container, options).await?;
    Ok(form.pieces(api, Merge::ending(vec![Source::new("", lines)])).boxed())
}

/// Copies data until the output ends or the client stops reading. The end of the client's input does not end
/// the connection.
async fn carry(
    connection: impl AsyncRead + AsyncWrite,
    pieces: BoxStream<'static, Bytes>,
    input: Option<Input>,
) {
    let (reading, writing) = tokio::io::split(connection);
    let typing = async {
        type_in(reading, input).await;
        std::future::pending::<()>().await
    };
    tokio::select! {
        biased;
        () = typing => {}
        () = copy(writing, pieces) => {}
    }
}

async fn type_in(mut reading: impl AsyncRead + Unpin, input: Option<Input>) {
    let Some(input) = input else { return };
    let mut buffer = vec![0; TYPED_BYTES];
    while let Ok(length @ 1..) = reading.read(&mut buffer).await {
        let typed = buffer.get(..length).unwrap_or_default().to_vec();
        if input.send(typed).await.is_err() {
            return;
        }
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
