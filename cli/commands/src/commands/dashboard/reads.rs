//! Reads what the page shows.

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, Query, State};
use axum::response::Response;
use futures::{StreamExt, TryStreamExt, stream};
use http::Uri;
use serde::Deserialize;
use skep_client::Client;

use super::answer::{Refusal, json, lines};
use super::stack_file::stack_services;

/// Earlier lines of each task that a log begins with.
const TAIL: usize = 200;
/// Earlier lines of each task that a search finds. The page shows no more than these.
const FOUND: usize = 1000;
/// After an overview has been quiet for so long, the daemon is pinged.
const QUIET: Duration = Duration::from_secs(3);

#[derive(Deserialize)]
pub(super) struct Search {
    #[serde(default)]
    search: String,
}

/// Makes the same call to the daemon.
pub(super) async fn pass(State(client): State<Client>, uri: Uri) -> Result<Response, Refusal> {
    let path = uri.path_and_query().map_or("", |path| path.as_str());
    Ok(json(Body::new(client.stream(path).await?)))
}

/// Follows the overview. While nothing changes, each `null` says that the daemon still answers.
pub(super) async fn overview(State(client): State<Client>, uri: Uri) -> Result<Response, Refusal> {
    let changes = client.lines(uri.path_and_query().map_or("", |path| path.as_str())).await?.boxed();
    let all = stream::unfold((client, changes), |(client, mut changes)| async move {
        let line = tokio::select! {
            biased;
            line = changes.next() => line?,
            () = answers_ping(&client) => Ok("null".to_owned()),
        };
        Some((line, (client, changes)))
    });
    Ok(json(Body::from_stream(all.map_ok(|line| line + "\n"))))
}

async fn answers_ping(client: &Client) {
    loop {
        tokio::time::sleep(QUIET).await;
        if client.ping().await.is_ok() {
            return;
        }
    }
}

/// Follows a log. With `search`, only lines that have this text, ignoring case.
pub(super) async fn logs(
    State(client): State<Client>,
    Query(asked): Query<Search>,
    uri: Uri,
) -> Result<Response, Refusal> {
    let path = uri.path().strip_suffix("/logs").unwrap_or_default();
    Ok(lines(client.task_lines_with(path, asked.tail(), &asked.search).await?))
}

/// Follows the logs of a stack's services in one answer, because a browser opens only six connections.
pub(super) async fn stack_logs(
    State(client): State<Client>,
    Query(asked): Query<Search>,
    Path(name): Path<String>,
) -> Result<Response, Refusal> {
    let mut logs = Vec::new();
    for service in stack_services(&client, &name).await? {
        let path = format!("/services/{}", service["ID"].as_str().unwrap_or_default());
        logs.push(client.task_lines_with(&path, asked.tail(), &asked.search).await?.boxed());
    }
    Ok(lines(stream::select_all(logs)))
}

impl Search {
    fn tail(&self) -> usize {
        if self.search.is_empty() { TAIL } else { FOUND }
    }
}
