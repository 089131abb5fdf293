//! Tells when a daemon hangs. A call or a stream may rightly be silent for any time, but a ping may not.

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep, timeout};

use crate::endpoint::{Duplex, Endpoint};
use crate::liveness::{Liveness, MonitoredStream, PROBE_PERIOD};
use crate::{Client, Failure};

/// As long as systemd's watchdog waits. A daemon that starts answers sooner.
const PING_PATIENCE: Duration = Duration::from_secs(60);
pub(crate) const HANGS: &str =
    "the daemon has not answered for a minute. Restart it; its containers keep running";

/// When a client last gave up on its daemon. The further calls of that command need not wait again.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastHang(Arc<Mutex<Option<Instant>>>);

impl LastHang {
    pub(crate) fn is_recent(&self) -> bool {
        self.0.lock().is_some_and(|at| at.elapsed() < PROBE_PERIOD)
    }
}

impl Endpoint {
    /// Opens a connection that fails when the daemon hangs.
    pub(crate) async fn connect_monitored(&self, last_hang: LastHang) -> io::Result<Box<dyn Duplex>> {
        if last_hang.is_recent() {
            return Err(io::Error::new(ErrorKind::TimedOut, HANGS));
        }
        let stream = self.connect().await?;
        // Managers are monitored more closely. Over ssh a ping would cost a session, so `dial-stdio` sends it on the other host.
        if matches!(self, Self::Swarm(_) | Self::Ssh(_)) {
            return Ok(stream);
        }
        let endpoint = self.clone();
        let note_hang = move || *last_hang.0.lock() = Some(Instant::now());
        let liveness = Liveness::start(HANGS, move || endpoint.clone().reacts(), note_hang);
        Ok(Box::new(MonitoredStream::new(stream, liveness)))
    }

    /// A refusal counts too: a daemon that shuts down finishes its calls, and closes their connections itself.
    async fn reacts(self) -> bool {
        // A socket whose backlog is full gives the second.
        let is_silence =
            |error: io::Error| matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock);
        let reaction = async {
            while self.ping().await.is_err_and(is_silence) {
                sleep(PROBE_PERIOD).await;
            }
        };
        timeout(PING_PATIENCE, reaction).await.is_ok()
    }

    async fn ping(&self) -> io::Result<()> {
        let mut stream = self.connect().await?;
        stream.write_all(b"GET /_ping HTTP/1.1\r\nHost: skep\r\nConnection: close\r\n\r\n").await?;
        stream.flush().await?;
        stream.read(&mut [0; 1024]).await.map(drop)
    }
}

impl Client {
    /// For those who use the daemon's socket themselves.
    pub async fn until_daemon_hangs(&self) -> Failure {
        loop {
            sleep(PROBE_PERIOD).await;
            if !self.connections.endpoint.clone().reacts().await {
                return Failure::operation("the connection was closed", HANGS);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_change_that_a_hung_daemon_has_received_has_an_unknown_outcome() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("s");
        let _unread = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        let client = client.for_any_version();
        let failure = client.post::<()>("/services/create", &[0]).await.unwrap_err();
        assert!(
            matches!(client.verdict(failure), Failure::Unknown(text) if text.contains("has not answered"))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn an_exec_ends_when_the_daemon_hangs_in_the_middle() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("s");
        let listener = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        let client = client.for_any_version();
        let daemon = async {
            let mut stream = listener.accept().await.unwrap().0;
            stream.read_u8().await.unwrap();
            stream
                .write_all(b"HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
                .await
                .unwrap();
            stream
        };
        // While the two talk, time must not jump ahead.
        tokio::time::resume();
        let (exec, _open) = tokio::join!(client.take_over("/exec/1/start"), daemon);
        tokio::time::pause();
        assert_eq!(exec.unwrap().read_u8().await.unwrap_err().to_string(), HANGS);
        let gave_up_at = Instant::now();
        assert!(client.ping().await.is_err() && gave_up_at.elapsed().is_zero());
        assert!(client.verdict(Failure::operation("cannot read", "no body")).to_string().contains(HANGS));
        assert!(client.until_daemon_hangs().await.to_string().contains(HANGS));
    }
}
