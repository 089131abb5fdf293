//! Adds to errors what takes most of a full disk.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use skep_api_base::http::refusal::Refusal;
use skep_rest::ErrorCode;

use super::parts::Parts;
use crate::access::Peer;

/// Concerns changes that the daemon has failed to make. Callers on the managers' port may not see other stacks, so they get no names.
pub(super) async fn advise(State(parts): State<Arc<Parts>>, request: Request, next: Next) -> Response {
    let has_all_rights =
        request.extensions().get::<Arc<Peer>>().is_some_and(|peer| !matches!(**peer, Peer::Port(_)));
    let is_change = !request.method().is_safe();
    let response = next.run(request).await;
    let is_failure =
        |refusal: &&Refusal| refusal.status.is_server_error() && refusal.code != ErrorCode::NotManager;
    if has_all_rights
        && is_change
        && let Some(refusal) = response.extensions().get::<Refusal>().filter(is_failure).cloned()
        && let Some(advice) = parts.host.daemon.full_disk_advice().await
    {
        return Refusal {
            message: format!("{}. {advice}", refusal.message.trim_end_matches('.')),
            ..refusal
        }
        .into_response();
    }
    response
}
