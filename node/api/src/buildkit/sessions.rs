//! The sessions that clients have open.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderMap;
use hyper::client::conn::http2::handshake;
use hyper_util::rt::{TokioExecutor, TokioIo};
use skep_api_base::http::hijack::Connection;
use skep_runtime::{Env, Latest};
use tonic::Status;

use super::session::Session;

/// The header with the id by which builds name a session.
const SESSION_HEADER: &str = "x-docker-expose-session-uuid";
/// A client opens its session while it asks for the build, so the session may come second.
const PATIENCE: Duration = Duration::from_secs(30);

/// The open sessions by their ids.
#[derive(Debug)]
pub(crate) struct Sessions(Latest<BTreeMap<String, Session>>);

/// Removes a session from the list when it is dropped.
struct SessionGuard(Arc<Sessions>, String);

impl Default for Sessions {
    fn default() -> Self {
        Self(Latest::new(BTreeMap::new()))
    }
}

impl Sessions {
    /// The id that a client gives the session which it opens with these headers.
    pub(super) fn id_in(headers: &HeaderMap) -> Result<String, Status> {
        let id = headers.get(SESSION_HEADER).and_then(|id| id.to_str().ok()).map(str::to_owned);
        id.ok_or_else(|| Status::invalid_argument("the header X-Docker-Expose-Session-Uuid is missing"))
    }

    /// Lists a session as long as its connection lasts.
    pub(super) async fn serve(
        self: Arc<Self>,
        id: String,
        connection: Box<dyn Connection>,
    ) -> hyper::Result<()> {
        let (calls, connection) = handshake(TokioExecutor::new(), TokioIo::new(connection)).await?;
        self.0.update(|all| drop(all.insert(id.clone(), Session::new(calls))));
        let _listed = SessionGuard(self, id);
        connection.await
    }

    /// Waits for the session with this id.
    pub(super) async fn find(&self, env: &Env, id: &str) -> Result<Session, Status> {
        let all = env.timeout(PATIENCE, self.0.wait_for(|all| all.contains_key(id))).await;
        let found = all.ok().and_then(|mut all| all.remove(id));
        found.ok_or_else(|| Status::not_found(format!("the client has not opened the session {id}")))
    }
}

impl Drop for SessionGuard {
    fn drop(&mut self) {
        self.0.0.update(|all| drop(all.remove(&self.1)));
    }
}
