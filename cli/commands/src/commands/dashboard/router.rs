//! Maps paths to all that the page can ask.

use std::sync::Arc;

use axum::extract::DefaultBodyLimit;
use axum::routing::{delete, get, post};
use axum::{Extension, Json, Router, middleware};
use skep_client::Client;
use skep_model::limits;

use super::guard::{self, Guard};
use super::shell::{self, Shells};
use super::{actions, assets, pasted, reads, stack_file};

/// Paths below `/api` need the token. `GET` must change nothing, because `--read-only` allows it.
pub(super) fn router(client: Client, guard: Arc<Guard>, name: Option<String>) -> Router {
    let api = Router::new()
        .route("/overview", get(reads::overview))
        .route("/overview/events", get(reads::pass))
        .route("/overview/releases", get(reads::pass))
        .route("/overview/resources", get(reads::pass))
        .route("/overview/services/{id}", get(reads::pass))
        .route("/backups", get(reads::pass))
        .route("/backups/targets", get(reads::pass))
        .route("/jobs", get(reads::pass))
        .route("/name", get(Json(name)))
        .route("/why/{name}", get(reads::pass))
        .route("/nodes/{id}/history", get(reads::pass))
        .route("/nodes/{id}/df", get(reads::pass))
        .route("/services/{id}/history", get(reads::pass))
        .route("/services/{id}/logs", get(reads::logs))
        .route("/tasks/{id}/logs", get(reads::logs))
        .route("/services/{id}", get(reads::pass).post(actions::service).delete(actions::remove))
        .route("/nodes/{id}", post(actions::node).delete(actions::remove))
        .route("/nodes/{id}/drain", post(actions::pass))
        .route("/plan/services/{id}", post(actions::service).delete(actions::remove))
        .route("/plan/stacks/{name}", delete(actions::remove))
        .route("/plan/nodes/{id}", delete(actions::remove))
        .route("/plan/nodes/{id}/drain", post(actions::pass))
        .route("/stacks/{name}", get(reads::pass).put(pasted::deploy).delete(actions::remove))
        .route("/stacks/{name}/file", get(stack_file::file))
        .route("/stacks/{name}/history", get(reads::pass))
        .route("/stacks/{name}/logs", get(reads::stack_logs))
        .route("/stacks/{name}/plan", post(pasted::plan))
        .route("/stacks/{name}/restarted", get(actions::restarted))
        .route("/stacks/{name}/rollback", post(actions::pass))
        .route("/routes/pause", post(actions::pass))
        .route("/routes/resume", post(actions::pass))
        .route("/swarm/volumes/{name}/backup", post(actions::pass))
        .route("/tasks/{id}/shell", post(shell::open))
        .route("/shells/{id}", post(shell::send))
        .layer(DefaultBodyLimit::max(limits::REQUEST_BYTES_MAX))
        .layer(Extension(Shells::default()))
        // Its questions are asked in the browser, not at the terminal.
        .with_state(client.with_consents(Vec::new(), None));
    Router::new()
        .route("/enter", post(guard::enter).with_state(Arc::clone(&guard)))
        .nest("/api", api)
        .fallback(get(assets::file))
        .layer(middleware::from_fn_with_state(guard, guard::admit))
}
