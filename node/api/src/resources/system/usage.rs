//! Reports what nodes, services and containers use, now and over time. Docker's API has no such calls.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::response::Response;
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::monitoring::MonitoringHost;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_api_base::relay::reports;
use skep_model::NodeId;
use skep_rest::{DiskUsage, Load, UsageHistory};
use skep_usage::{Subject, Window};

/// Time until the first line about the present. Rates need two readings.
const FIRST: Duration = Duration::from_millis(500);
/// Time between later lines.
const PAUSE: Duration = Duration::from_secs(2);
/// A history ends this many seconds ago, so that all nodes have stored their last reading.
const LAG_SECONDS: u64 = 2;
/// How long a node may take to read its history.
const PATIENCE: Duration = Duration::from_secs(10);
/// Number of nodes that are asked at the same time.
const AT_ONCE: usize = 32;

/// `GET /system/usage`.
pub(crate) async fn now(api: Api, monitoring_host: Uses<dyn MonitoringHost>) -> Response {
    let stop = api.shutdown.clone().cancelled_owned();
    let start = (monitoring_host.reading().await, FIRST, api, monitoring_host);
    let lines = stream::unfold(start, |(before, pause, api, monitoring_host)| async move {
        api.env.sleep(pause).await;
        let reading = monitoring_host.reading().await;
        Some((json_line(&reading.usage(&before)), (reading, PAUSE, api, monitoring_host)))
    });
    streamed("application/json", lines.take_until(stop))
}

/// `GET /system/history?seconds=&until=&service=&container=`.
pub(crate) async fn history(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    monitoring_host: Uses<dyn MonitoringHost>,
    params: Params,
) -> Result<Json<UsageHistory>, Refusal> {
    let subject = match (params.get("container"), params.get("service")) {
        (Some(container), _) => Subject::Container(container_host.container(container)?.id),
        (None, Some(id)) => Subject::Service(id.to_owned()),
        (None, None) => Subject::Node,
    };
    Ok(Json(monitoring_host.history(subject, window(&api, &params)?.0).await?))
}

/// `GET /nodes/{id}/history?seconds=&until=`.
pub(crate) async fn of_node(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<UsageHistory>, Refusal> {
    let node = api.managing()?.view().find_node(&reference)?.id;
    Ok(Json(ask(&api, node, &window(&api, &params)?.1).await?))
}

/// `GET /services/{id}/history?seconds=&until=`. All nodes are asked, because any of them may have had a task.
pub(crate) async fn of_service(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<UsageHistory>, Refusal> {
    let view = api.reading().await?.view();
    let (window, path) = window(&api, &params)?;
    let (api, path) = (&api, &format!("{path}&service={}", view.find_service(&reference)?.id));
    let nodes: Vec<_> = view.nodes().map(|node| (node.id, node.description.hostname.clone())).collect();
    drop(view);
    let asked = stream::iter(nodes).map(|(node, name)| async move { (name, ask(api, node, path).await) });
    let mut answers = asked.buffer_unordered(AT_ONCE);
    let mut all = window.empty();
    while let Some((name, answer)) = answers.next().await {
        match answer {
            Ok(part) => add(&mut all, part),
            Err(refusal) => all.missing.push(format!("{name}: {}", refusal.message)),
        }
    }
    all.missing.sort();
    Ok(Json(all))
}

/// `GET /nodes/{id}/df`: the images and volumes of `GET /system/df`, of any node.
pub(crate) async fn disk(api: Api, Path(reference): Path<String>) -> Result<Json<DiskUsage>, Refusal> {
    let node = api.managing()?.view().find_node(&reference)?.id;
    Ok(Json(reports::read(&api, node, "/system/df?type=image&type=volume").await?))
}

fn add(all: &mut UsageHistory, part: UsageHistory) {
    for (sum, point) in all.points.iter_mut().zip(part.points) {
        *sum = [*sum, point].into_iter().flatten().reduce(Load::beside);
    }
}

async fn ask(api: &Api, node: NodeId, path: &str) -> Result<UsageHistory, Refusal> {
    let answer = api.env.timeout(PATIENCE, reports::read(api, node, path)).await;
    answer.map_err(|_| unavailable("the node did not answer in time"))?
}

/// The time that is asked for, and the path that asks a node for the same.
fn window(api: &Api, params: &Params) -> Result<(Window, String), Refusal> {
    let number = |text: Option<&str>, default: u64| {
        let wrong = |text| Refusal::malformed(format!("'{text}' is not a number of seconds"));
        text.map_or(Ok(default), |text| text.parse().map_err(|_| wrong(text)))
    };
    let now = Duration::from_nanos(api.env.now().as_nanos()).as_secs();
    let until = number(params.get("until"), now.saturating_sub(LAG_SECONDS))?;
    let seconds = number(params.get("seconds"), 900)?;
    let wrong = || Refusal::malformed(format!("seconds must be from 1 to {}", Window::SECONDS_MAX));
    Ok((
        Window::new(seconds, until).ok_or_else(wrong)?,
        format!("/system/history?seconds={seconds}&until={until}"),
    ))
}
