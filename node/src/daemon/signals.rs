//! The signals that steer the daemon.

use skep_node_base::error::DaemonError;
use skep_node_base::member::running::Departure;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// What a signal asks of the daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SignalRequest {
    /// SIGTERM or SIGINT: end, and leave the containers running. Only SIGTERM announces a restart.
    End(Departure),
    /// SIGHUP: read the configuration file again.
    Reload,
}

/// The daemon's signals. From its creation on, none of them ends the process.
#[derive(Debug)]
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hangup: Signal,
}

impl Signals {
    pub(crate) fn listen() -> Result<Self, DaemonError> {
        let listen = |kind| {
            signal(kind).map_err(|source| DaemonError::File { what: "listen for signals".into(), source })
        };
        Ok(Self {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
            hangup: listen(SignalKind::hangup())?,
        })
    }

    /// Waits for the next signal.
    pub(crate) async fn next(&mut self) -> SignalRequest {
        tokio::select! {
            biased;
            _ = self.terminate.recv() => SignalRequest::End(Departure::Restart),
            _ = self.interrupt.recv() => SignalRequest::End(Departure::Unannounced),
            _ = self.hangup.recv() => SignalRequest::Reload,
        }
    }
}
