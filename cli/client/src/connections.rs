//! Opens connections to a daemon, and uses them again where opening one takes long.

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;

use crate::body::Body;
use crate::daemon_version::{is_too_old, lacks_guards};
use crate::endpoint::{Duplex, Endpoint};
use crate::hung_daemon::LastHang;
use crate::remote_failure::RemoteFailure;

/// How often other work may run before a connection counts as busy. Its own task must notice that the last answer
/// has been read.
const TURNS: usize = 3;

/// Why a request got no answer.
pub(crate) enum SendError {
    /// There is no connection.
    Unreachable(io::Error),
    /// The connection failed.
    Broken(String),
    /// The daemon ended the connection with an alert of TLS, so it has not read the request.
    TlsAlert(String),
}

impl From<hyper::Error> for SendError {
    fn from(error: hyper::Error) -> Self {
        match skep_tls::tls_error(&error) {
            Some(rustls::Error::AlertReceived(_)) => Self::TlsAlert(cause(&error)),
            _ => Self::Broken(cause(&error)),
        }
    }
}

/// The state of the used connections.
enum Found {
    None,
    Busy,
    Free(SendRequest<Body>),
}

#[derive(Debug)]
struct PooledConnection {
    sender: SendRequest<Body>,
    /// The client's [`Connections::moves`] when it was used. Earlier ones lead to another manager.
    moves: u64,
}

/// Connections to one daemon.
#[derive(Clone, Debug)]
pub(crate) struct Connections {
    pub(crate) endpoint: Endpoint,
    pub(crate) last_hang: LastHang,
    /// Connections that have been used, except to a socket of this host.
    used: Arc<Mutex<Vec<PooledConnection>>>,
    is_daemon_supported: Arc<AtomicBool>,
    has_daemon_guards: Arc<AtomicBool>,
}

impl Connections {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            last_hang: LastHang::default(),
            used: Arc::default(),
            is_daemon_supported: Arc::default(),
            has_daemon_guards: Arc::default(),
        }
    }

    /// Sends a request and returns the beginning of the answer.
    pub(crate) async fn send(&self, mut request: Request<Body>) -> Result<Response<Incoming>, SendError> {
        while let Some(mut sender) = self.free().await {
            let moves = self.moves();
            match sender.try_send_request(request).await {
                Ok(answer) => return Ok(self.keep(PooledConnection { sender, moves }, answer)),
                // The daemon has closed this connection in the meantime.
                Err(mut error) => match error.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(error.into_error().into()),
                },
            }
        }
        let mut sender = self.open().await?;
        let moves = self.moves();
        let error = match sender.send_request(request).await {
            Ok(answer) => return Ok(self.keep(PooledConnection { sender, moves }, answer)),
            Err(error) => SendError::from(error),
        };
        // The user is told to join a group, and only a new login would have that.
        if let Endpoint::Ssh(ssh) = &self.endpoint
            && let SendError::Broken(reason) = &error
            && RemoteFailure::from_stderr(reason) == Some(RemoteFailure::SocketDenied)
        {
            ssh.stop_sharing().await;
            return Err(SendError::Unreachable(io::Error::other(reason.as_str())));
        }
        Err(error)
    }

    /// Whether the last answer has shown that the daemon is not too old. False before the first one.
    pub(crate) fn is_daemon_supported(&self) -> bool {
        self.is_daemon_supported.load(Ordering::Relaxed)
    }

    /// The same for whether it refuses harmful changes to services.
    pub(crate) fn has_daemon_guards(&self) -> bool {
        self.has_daemon_guards.load(Ordering::Relaxed)
    }

    pub(crate) fn has_open(&self) -> bool {
        self.used.lock().iter().any(|used| !used.sender.is_closed())
    }

    /// How often the client has left a manager for another.
    pub(crate) fn moves(&self) -> u64 {
        self.endpoint.managers().map_or(0, |managers| managers.moves())
    }

    /// Opens a new connection.
    pub(crate) async fn open(&self) -> Result<SendRequest<Body>, SendError> {
        let stream =
            self.endpoint.connect_monitored(self.last_hang.clone()).await.map_err(SendError::Unreachable)?;
        start_http(stream).await.map_err(SendError::from)
    }

    /// A used connection that can take another request.
    async fn free(&self) -> Option<SendRequest<Body>> {
        for _ in 0..TURNS {
            match self.look() {
                Found::None => return None,
                Found::Free(sender) => return Some(sender),
                Found::Busy => tokio::task::yield_now().await,
            }
        }
        None
    }

    fn look(&self) -> Found {
        let mut used = self.used.lock();
        used.retain(|it| !it.sender.is_closed() && it.moves == self.moves());
        match used.iter().position(|it| it.sender.is_ready()) {
            Some(at) => Found::Free(used.swap_remove(at).sender),
            None if used.is_empty() => Found::None,
            None => Found::Busy,
        }
    }

    fn keep(&self, sender: PooledConnection, answer: Response<Incoming>) -> Response<Incoming> {
        self.is_daemon_supported.store(!is_too_old(answer.headers()), Ordering::Relaxed);
        self.has_daemon_guards.store(!lacks_guards(answer.headers()), Ordering::Relaxed);
        if !self.endpoint.is_local() {
            self.used.lock().push(sender);
        }
        answer
    }
}

/// Speaks HTTP on a stream. A task of its own drives the connection.
pub(crate) async fn start_http(stream: Box<dyn Duplex>) -> hyper::Result<SendRequest<Body>> {
    let (sender, connection) = handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection.with_upgrades());
    Ok(sender)
}

/// What an error is about in the end. hyper only says that the connection failed, and its cause says why.
pub(crate) fn cause(error: &dyn Error) -> String {
    let mut last = error;
    while let Some(cause) = last.source() {
        last = cause;
    }
    last.to_string()
}
