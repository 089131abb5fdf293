//! Reads what the page shows.

use axum::body::Body;
use axum::extract::{Query, State};
use axum::response::Response;
use futures::StreamExt;
use http::Uri;
use serde::Deserialize;

use super::answer::{Refusal, json, lines};
use crate::client::Client;

/// Earlier lines of each task that a log begins with.
const TAIL: usize = 200;
/// Earlier lines of each task that a search reads.
const SEARCHED: usize = 100_000;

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

/// Follows a log. With `search`, only lines that have this text, in small or capital letters.
pub(super) async fn logs(
    State(client): State<Client>,
    Query(asked): Query<Search>,
    uri: Uri,
) -> Result<Response, Refusal> {
    let wanted = asked.search.to_lowercase();
    let path = uri.path().strip_suffix("/logs").unwrap_or_default();
    let all = client.task_lines(path, if wanted.is_empty() { TAIL } else { SEARCHED }).await?;
    Ok(lines(all.filter(move |line| std::future::ready(line.text.to_lowercase().contains(&wanted)))))
}
