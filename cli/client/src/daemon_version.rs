//! Refuses a daemon from before the last release, and changes to services through one that does not guard them.
//! Every answer of Skep names its version, as in `Server: Skep/0.6.0 (linux)`.

use http::{HeaderMap, Method, header};
use http_body_util::BodyExt;
use skep_model::version::{TooOld, has_guards, is_supported};

use crate::body::Body;
use crate::connection::request_to_daemon;
use crate::connections::Connections;
use crate::{Client, Failure};

impl Client {
    /// A client for the few commands that show or replace a daemon of any version.
    #[must_use]
    pub fn for_any_version(&self) -> Self {
        let mut client = self.clone();
        client.accepts_any_version = true;
        client
    }

    pub(crate) fn check_version(&self, answer: &HeaderMap) -> Result<(), Failure> {
        if is_too_old(answer) && !self.accepts_any_version {
            return Err(TooOld::Daemon(format!("the daemon at {}", self.host_in_use())).into());
        }
        Ok(())
    }

    /// The answer to a change would come too late, so a command that begins with one pings the daemon first. Most begin with a read.
    pub(crate) async fn check_version_before(
        &self,
        method: &Method,
        path: &str,
        connections: &Connections,
    ) -> Result<(), Failure> {
        let needs_guards = is_decided_by_managers(path);
        let is_known =
            if needs_guards { connections.has_daemon_guards() } else { connections.is_daemon_supported() };
        if method.is_safe() || self.accepts_any_version || is_known {
            return Ok(());
        }
        let doing = "GET /_ping";
        let ping = request_to_daemon(&Method::GET, "/_ping").body(Body::default());
        let ping = ping.map_err(|error| Failure::operation(doing, error))?;
        let answer = connections.send(ping).await.map_err(|error| self.unanswered(error, doing))?;
        self.check_version(answer.headers())?;
        if needs_guards && lacks_guards(answer.headers()) {
            return Err(TooOld::Unguarded(format!("the daemon at {}", self.host_in_use())).into());
        }
        // This frees the connection for the change. If it has broken, the change opens another.
        let _ = answer.into_body().collect().await;
        Ok(())
    }
}

/// Whether a change through this path relies on the managers' findings. The path begins with the API's version.
fn is_decided_by_managers(path: &str) -> bool {
    let segments = Vec::from_iter(path.split('?').next().unwrap_or_default().split('/').skip(2));
    matches!(
        segments[..],
        ["services" | "stacks", _]
            | ["services" | "stacks", _, "update" | "stop" | "rollback"]
            | ["nodes", _, "drain"]
            | ["plan", "nodes", ..]
    )
}

pub(crate) fn is_too_old(answer: &HeaderMap) -> bool {
    version_of(answer).is_some_and(|version| !is_supported(version))
}

pub(crate) fn lacks_guards(answer: &HeaderMap) -> bool {
    version_of(answer).is_some_and(|version| !has_guards(version))
}

/// None for the answers of other servers, such as Docker's daemon.
fn version_of(answer: &HeaderMap) -> Option<&str> {
    answer.get(header::SERVER)?.to_str().ok()?.split(' ').next()?.strip_prefix("Skep/")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::UnixListener;

    use super::*;

    /// A server that answers every call with an empty body.
    struct Daemon {
        client: Client,
        methods: Arc<Mutex<Vec<String>>>,
        _directory: tempfile::TempDir,
    }

    impl Daemon {
        fn start(server: &str) -> Self {
            let directory = tempfile::tempdir().unwrap();
            let socket = directory.path().join("s");
            let listener = UnixListener::bind(&socket).unwrap();
            let methods = Arc::new(Mutex::new(Vec::new()));
            let seen = Arc::clone(&methods);
            let answer = format!("HTTP/1.1 200 OK\r\nServer: {server}\r\nContent-Length: 0\r\n\r\n");
            tokio::spawn(async move {
                loop {
                    let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
                    let first = lines.next_line().await.unwrap().unwrap();
                    seen.lock().push(first.split(' ').next().unwrap().to_owned());
                    while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
                    lines.get_mut().write_all(answer.as_bytes()).await.unwrap();
                }
            });
            let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
            Self { client, methods, _directory: directory }
        }
    }

    #[tokio::test]
    async fn an_old_daemon_is_refused_before_it_gets_a_change() {
        let daemon = Daemon::start("Skep/0.5.0 (linux)");
        let read = daemon.client.get::<()>("/info").await;
        let change = daemon.client.delete::<()>("/services/web").await;
        let terminal = daemon.client.take_over("/exec/1/start").await.map(drop);
        for outcome in [read, change, terminal] {
            assert!(matches!(outcome, Err(Failure::TooOld(TooOld::Daemon(_)))), "{outcome:?}");
        }
        assert_eq!(*daemon.methods.lock(), ["GET"; 3]);
    }

    #[tokio::test]
    async fn an_old_daemon_can_be_told_to_restart() {
        let daemon = Daemon::start("Skep/0.1.0 (linux)");
        assert!(daemon.client.for_any_version().begin("/system/restart").await.is_ok());
        assert_eq!(*daemon.methods.lock(), ["POST"]);
    }

    #[tokio::test]
    async fn a_daemon_without_guards_gets_no_change_to_a_service_but_can_be_upgraded() {
        let daemon = Daemon::start("Skep/0.6.0 (linux)");
        daemon.client.get::<()>("/info").await.unwrap();
        let change = daemon.client.put::<()>("/stacks/shop", &()).await;
        assert!(matches!(change, Err(Failure::TooOld(TooOld::Unguarded(_)))), "{change:?}");
        daemon.client.delete::<()>("/configs/lock").await.unwrap();
        daemon.client.post::<()>("/stacks/shop/pause", &()).await.unwrap();
        assert_eq!(*daemon.methods.lock(), ["GET", "GET", "DELETE", "POST"]);
    }

    #[tokio::test]
    async fn a_change_after_a_read_needs_no_ping() {
        for server in ["Skep/0.7.0 (linux)", "Docker/20.10.24 (linux)"] {
            let daemon = Daemon::start(server);
            daemon.client.get::<()>("/info").await.unwrap();
            daemon.client.delete::<()>("/services/web").await.unwrap();
            assert_eq!(*daemon.methods.lock(), ["GET", "DELETE"], "{server}");
        }
    }
}
