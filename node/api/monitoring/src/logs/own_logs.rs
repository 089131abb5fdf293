//! Searches this node's logs of a service, for the manager that a client has asked.

use std::fmt::Write;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use axum::response::Response;
use bytes::BytesMut;
use futures::stream::{self, BoxStream, StreamExt};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::error::{HostError, HostErrorKind};
use skep_api_base::http::body::streamed;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_logstore::{KeptService, LogQuery, Progress, Search};
use skep_runtime::Env;

use super::node_frame::NodeFrame;
use super::request::pattern;

/// How often a followed log is checked for new lines.
const FOLLOW_PERIOD: Duration = Duration::from_millis(200);
/// How often a node that finds no lines says that it is still there.
const SIGN_PERIOD: Duration = Duration::from_secs(1);

/// `GET /system/logs`, with the parameters that [`path`] writes.
pub async fn search(
    api: Api,
    Uses(containers): Uses<dyn ContainerHost>,
    params: Params,
) -> Result<Response, Refusal> {
    let all = LogQuery::all(parsed(&params, "service")?.ok_or_else(|| Refusal::malformed("name a service"))?);
    let query = LogQuery {
        task: parsed(&params, "task")?,
        with_removed: params.flag("kept"),
        since_ns: parsed(&params, "from")?.unwrap_or(all.since_ns),
        until_ns: parsed(&params, "before")?.unwrap_or(all.until_ns),
        tail: parsed(&params, "tail")?,
        pattern: pattern(&params)?,
        follow: params.flag("follow"),
        ..all
    };
    let pieces = frames(&api, containers, query)?.map(|frames| {
        let mut bytes = BytesMut::new();
        frames.iter().for_each(|frame| frame.write(&mut bytes));
        bytes.freeze()
    });
    Ok(streamed("application/octet-stream", pieces))
}

/// `GET /system/logs/services?service=`: the services with this id or name of which logs are kept.
pub async fn services(
    api: Api,
    containers: Uses<dyn ContainerHost>,
    params: Params,
) -> Result<Json<Vec<KeptService>>, Refusal> {
    let (store, reference) = (containers.kept_logs(), params.get("service").unwrap_or_default().to_owned());
    let find = move || store.map_or(Ok(Vec::new()), |store| store.find(&reference));
    let found =
        api.env.spawn_blocking("kept logs", find).await.unwrap_or_else(|lost| Err(io::Error::other(lost)));
    let failed = |error| {
        Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, format!("cannot read the kept logs: {error}"))
    };
    found.map(Json).map_err(failed)
}

/// The call that makes another node run this query.
pub(super) fn path(query: &LogQuery) -> String {
    let LogQuery { service, with_removed, since_ns, until_ns, follow, .. } = query;
    let mut path = format!(
        "/system/logs?service={service}&kept={with_removed}&from={since_ns}&before={until_ns}&follow={follow}"
    );
    path.extend(query.task.map(|task| format!("&task={task}")));
    path.extend(query.tail.map(|tail| format!("&tail={tail}")));
    if let Some(pattern) = &query.pattern {
        let _ = write!(path, "&ignorecase={}&grep=", pattern.ignores_case());
        path.extend(pattern.text().iter().map(|byte| format!("%{byte:02X}")));
    }
    path
}

/// Runs a query on this node. The frames break off after an error, and when the daemon shuts down.
pub(super) fn frames(
    api: &Api,
    containers: Arc<dyn ContainerHost>,
    query: LogQuery,
) -> Result<BoxStream<'static, Vec<NodeFrame>>, HostError> {
    let store = containers
        .kept_logs()
        .ok_or_else(|| HostError::new(HostErrorKind::Internal, "this node keeps no logs"))?;
    let service = query.service;
    // A node that is not ready yet breaks off instead, so that it is asked again.
    if let Err(error) = containers.service_logs(service)
        && error.kind != HostErrorKind::Unavailable
    {
        return Err(error);
    }
    let list = Box::new(move || containers.service_logs(service).map_err(io::Error::other));
    let searching = Searching {
        search: Search::new(store, query, list),
        env: api.env.clone(),
        waits: false,
        sent_at: None,
    };
    let found = stream::unfold(Some(searching), |searching| async { searching?.next().await });
    let all = stream::iter([vec![NodeFrame::Alive]]).chain(found);
    Ok(all.take_until(api.shutdown.clone().cancelled_owned()).boxed())
}

struct Searching {
    search: Search,
    env: Env,
    /// Whether all lines so far were found.
    waits: bool,
    /// The uptime at the last sign that all lines were sent.
    sent_at: Option<Duration>,
}

impl Searching {
    async fn next(mut self) -> Option<(Vec<NodeFrame>, Option<Self>)> {
        loop {
            if self.waits {
                self.env.sleep(FOLLOW_PERIOD).await;
            }
            let step;
            (step, self) = skep_runtime::spawn_blocking(move || (self.search.step(), self)).await.ok()?;
            let (lines, progress) =
                step.inspect_err(|error| tracing::warn!(%error, "cannot read a log")).ok()?;
            let mut frames: Vec<_> = lines.into_iter().map(NodeFrame::Line).collect();
            let now = self.env.uptime();
            self.waits = progress != Progress::Reading;
            match progress {
                Progress::Reading => frames.push(NodeFrame::Alive),
                Progress::CaughtUp { .. } if self.sent_at.is_some_and(|at| now < at + SIGN_PERIOD) => {}
                Progress::CaughtUp { at_ns, has_running_tasks } => {
                    self.sent_at = Some(now);
                    frames.push(NodeFrame::CaughtUp { at_ns, has_running_tasks });
                }
                Progress::Ended => {
                    frames.push(NodeFrame::End);
                    return Some((frames, None));
                }
            }
            if !frames.is_empty() {
                return Some((frames, Some(self)));
            }
        }
    }
}

fn parsed<T: std::str::FromStr>(params: &Params, key: &str) -> Result<Option<T>, Refusal> {
    let wrong = |text| Refusal::malformed(format!("invalid value '{text}' for {key}"));
    params.get(key).map(|text| text.parse().map_err(|_| wrong(text))).transpose()
}
