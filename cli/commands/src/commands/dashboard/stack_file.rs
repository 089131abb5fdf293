//! Writes a stack file from what a stack runs now, as `skep stack import` does.

use axum::Json;
use axum::extract::{Path, State};
use http::StatusCode;
use serde_json::Value;
use skep_client::{Client, Failure, Filters, Query};
use skep_compose::{SwarmObjects, TraefikOptions, stack_files};

use super::answer::Refusal;

/// The file names secrets and configs, but has none of their contents.
pub(super) async fn file(
    State(client): State<Client>,
    Path(name): Path<String>,
) -> Result<Json<String>, Refusal> {
    let shown: serde_json::Value =
        client.get(&skep_terminal::stack_services::stack_path(&name)).await.unwrap_or_default();
    let policy = shown.pointer("/Spec/Release").map(|policy| (name.clone(), policy.clone()));
    let swarm = SwarmObjects {
        release_policies: policy.into_iter().collect(),
        traefik: TraefikOptions::default(),
        cluster: client.get("/swarm").await?,
        services: stack_services(&client, &name).await?,
        networks: client.get("/networks").await?,
        configs: client.get("/configs").await?,
    };
    let file = stack_files(&swarm).pop();
    Ok(Json(file.ok_or_else(|| Refusal::new(StatusCode::NOT_FOUND, "This stack has no services."))?.text))
}

pub(super) async fn stack_services(client: &Client, stack: &str) -> Result<Vec<Value>, Failure> {
    let filters = Filters::default().with_stack(stack).json();
    client.get(Query::new("/services").with_some("filters", filters.as_deref()).as_str()).await
}
