//! Serves the API on Unix sockets.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use futures::future::join_all;
use futures::{Stream, StreamExt};
use hyper::body::Incoming;
use hyper::{Request, server::conn::http1};
use hyper_util::rt::{TokioIo, TokioTimer};
use skep_model::deadlines;
use skep_runtime::{Env, Shutdown, Task};
use tokio::net::{UnixListener, UnixStream};
use tower::ServiceExt as _;

use crate::access::Peer;
use crate::context::api::Api;
use crate::events::history::EventHistory;
use crate::events::swarm;
use crate::host::traits::Host;
use crate::http::hijack::Connection;
use crate::server::remote::{self, RemoteClient};
use crate::server::router::router;

/// Pause after a connection cannot be accepted, for example because too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves the API on all given listeners, and to remote clients, until shutdown.
/// Then streams end, calls in progress get
/// [`deadlines::API_CALLS_ENDED`] to finish, and all connections are closed.
pub async fn serve(
    host: Arc<dyn Host>,
    env: Env,
    listeners: impl Stream<Item = UnixListener>,
    remote: impl Stream<Item = RemoteClient> + Send + 'static,
    shutdown: Shutdown,
) {
    let events = EventHistory::new();
    let recording = env.spawn("api events", events.clone().record(Arc::clone(&host)));
    let swarm = swarm::record(events.clone(), Arc::clone(&host), env.clone());
    let recording = (recording, env.spawn("swarm events", swarm));
    let api = Api::new(host, env.clone(), shutdown.clone(), events);
    let _answering = env.spawn("relayed calls", crate::server::relayed::serve(api.clone()));
    let router = router(&api);
    let mut serving = vec![env.spawn("api clients", remote::serve(api, router.clone(), remote.boxed()))];
    let mut listeners = std::pin::pin!(listeners);
    loop {
        let listener = tokio::select! {
            biased;
            () = shutdown.cancelled() => break,
            listener = listeners.next() => listener,
        };
        let Some(listener) = listener else { break };
        let acceptor = Acceptor {
            env: env.clone(),
            router: router.clone(),
            shutdown: shutdown.clone(),
            open: Vec::new(),
        };
        serving.push(env.spawn("api listener", acceptor.run(listener)));
    }
    for lost in join_all(serving.into_iter().map(Task::join)).await.into_iter().filter_map(Result::err) {
        tracing::error!(%lost, "the API stopped answering on a listener");
    }
    drop(recording);
}

/// Accepts the connections of one listener.
struct Acceptor {
    env: Env,
    router: Router,
    shutdown: Shutdown,
    open: Vec<Task<()>>,
}

impl Acceptor {
    async fn run(mut self, listener: UnixListener) {
        loop {
            let accepted = tokio::select! {
                biased;
                () = self.shutdown.cancelled() => break,
                accepted = listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, _)) => self.admit(stream),
                Err(error) => {
                    tracing::warn!(%error, "the API cannot accept a connection");
                    self.env.sleep(ACCEPT_PAUSE).await;
                }
            }
        }
        drop(listener);
        let all = join_all(self.open.into_iter().map(Task::join));
        if self.env.timeout(deadlines::API_CALLS_ENDED, all).await.is_err() {
            tracing::warn!("calls in progress were aborted, because the daemon shuts down");
        }
    }

    fn admit(&mut self, stream: UnixStream) {
        self.open.retain(|connection| !connection.is_finished());
        // The kernel always knows the other end of a connected socket.
        let Ok(credentials) = stream.peer_cred() else { return };
        let peer = Peer::Socket { uid: credentials.uid(), pid: credentials.pid(), name: Default::default() };
        let serving = connection(stream, peer, self.router.clone(), self.shutdown.clone());
        self.open.push(self.env.spawn("api connection", serving));
    }
}

pub(crate) async fn connection(
    stream: impl Connection + 'static,
    peer: Peer,
    router: Router,
    shutdown: Shutdown,
) {
    let peer = Arc::new(peer);
    let service = hyper::service::service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(Arc::clone(&peer));
        router.clone().oneshot(request.map(Body::new))
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new());
    let mut serving = std::pin::pin!(http.serve_connection(TokioIo::new(stream), service).with_upgrades());
    let ended = tokio::select! {
        biased;
        () = shutdown.cancelled() => None,
        ended = serving.as_mut() => Some(ended),
    };
    let ended = match ended {
        Some(ended) => ended,
        None => {
            serving.as_mut().graceful_shutdown();
            serving.await
        }
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a connection to the API was interrupted");
    }
}
