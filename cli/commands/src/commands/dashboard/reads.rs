//! Reads what the page shows.

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, Query, State};
use axum::response::Response;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt, future, stream};
use http::Uri;
use serde::{Deserialize, Serialize};
use skep_client::{Client, Failure, TaskLine};

use super::answer::{Refusal, json, lines};
use super::stack_file::stack_services;

/// Earlier lines of each task that a log begins with.
const TAIL: usize = 200;
/// Earlier lines of each task that a search finds. The page shows no more than these.
const FOUND: usize = 1000;
/// Earlier lines of each task with a word of the search, in which the whole text is looked for without colours.
const CANDIDATES: usize = 10_000;
/// After an overview has been quiet for so long, the daemon is pinged.
const QUIET: Duration = Duration::from_secs(3);

#[derive(Deserialize)]
pub(super) struct Search {
    #[serde(default)]
    search: String,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Found {
    #[serde(flatten)]
    line: TaskLine,
    /// A line without colours in the match comes twice: once with this, and once without.
    by_word: bool,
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
    Ok(lines(asked.follow(&client, path).await?))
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
        logs.push(asked.follow(&client, &path).await?);
    }
    Ok(lines(stream::select_all(logs)))
}

impl Search {
    /// Nodes search a line as it was written, where a colour code may stand between two words. So they are also asked for one word.
    async fn follow(&self, client: &Client, path: &str) -> Result<BoxStream<'static, Found>, Failure> {
        let tail = if self.search.is_empty() { TAIL } else { FOUND };
        let exact = client.task_lines_with(path, tail, &self.search).await?;
        let exact = exact.map(|line| Found { line, by_word: false });
        let Some(word) = longest_word(&self.search) else { return Ok(exact.boxed()) };
        let text = self.search.to_lowercase();
        let candidates = client.task_lines_with(path, CANDIDATES, word).await?;
        let found = candidates.filter(move |line| future::ready(line.text.to_lowercase().contains(&text)));
        Ok(stream::select(exact, found.map(|line| Found { line, by_word: true })).boxed())
    }
}

/// None if the text is a single word, or has none.
fn longest_word(text: &str) -> Option<&str> {
    let words = text.split(|sign: char| !sign.is_alphanumeric());
    words.max_by_key(|word| word.len()).filter(|word| !word.is_empty() && *word != text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_text_of_several_parts_is_also_searched_by_a_word() {
        let words = ["ERROR disk", "level=größer", "error", "->", ""].map(longest_word);
        assert_eq!(words, [Some("ERROR"), Some("größer"), None, None, None]);
    }
}
