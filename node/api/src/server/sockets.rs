//! Serves the API on Unix sockets.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::future::join_all;
use futures::{Stream, StreamExt};
use skep_api_base::host::parts::Host;
use skep_api_base::relay::reach::TaskAccess;
use skep_api_monitoring::events::history::EventHistory;
use skep_api_monitoring::events::swarm;
use skep_api_monitoring::monitoring::overview;
use skep_model::deadlines;
use skep_runtime::{Env, Shutdown, Task};
use tokio::net::{UnixListener, UnixStream};

use super::connection::connection;
use super::parts::Parts;
use super::remote::{self, RemoteClient};
use super::router::{context, router};
use crate::access::Peer;

/// Pause after a connection cannot be accepted, for example because too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves the API on all given listeners, and to remote clients, until shutdown.
/// Then streams end, calls in progress get
/// [`deadlines::API_CALLS_ENDED`] to finish, and all connections are closed.
pub async fn serve(
    host: Host,
    env: Env,
    listeners: impl Stream<Item = UnixListener>,
    remote: impl Stream<Item = RemoteClient> + Send + 'static,
    shutdown: Shutdown,
) {
    let parts = Parts::new(host.clone());
    let events = || EventHistory::clone(&parts.events);
    let recording = env.spawn("api events", events().record(Arc::clone(&host.daemon)));
    let swarm = swarm::record(events(), Arc::clone(&host.swarm), env.clone(), overview::record_change);
    let recording = (recording, env.spawn("swarm events", swarm));
    let api = context(&parts, env.clone(), shutdown.clone());
    let _answering = env.spawn("relayed calls", super::relayed::serve(TaskAccess::new(api.clone(), &host)));
    let router = router(&api, &parts);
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
