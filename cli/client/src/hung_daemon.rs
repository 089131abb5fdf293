//! Ends a call to the local daemon when that hangs. A call may rightly take any time, but a ping may not.

use std::time::Duration;

use http::{Request, header};
use tokio::time::{sleep, timeout};

use crate::Client;
use crate::body::Body;
use crate::connections::SendError;

const PING_PERIOD: Duration = Duration::from_secs(10);
/// As long as systemd's watchdog waits. A daemon that starts answers sooner.
const PING_PATIENCE: Duration = Duration::from_secs(60);

impl Client {
    pub(crate) async fn unless_daemon_hangs<T>(
        &self,
        call: impl Future<Output = Result<T, SendError>>,
    ) -> Result<T, SendError> {
        tokio::select! {
            biased;
            answer = call => answer,
            () = self.until_ping_is_ignored(), if self.is_local() => Err(SendError::Broken(
                "the daemon has not answered for a minute. Restart it; its containers keep running".into(),
            )),
        }
    }

    async fn until_ping_is_ignored(&self) {
        loop {
            sleep(PING_PERIOD).await;
            if let Ok(ping) = Request::get("/_ping").header(header::HOST, "skep").body(Body::default())
                && timeout(PING_PATIENCE, self.connections.send(ping)).await.is_err()
            {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Failure;

    #[tokio::test(start_paused = true)]
    async fn a_change_that_a_hung_daemon_has_received_has_an_unknown_outcome() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("s");
        let _unread = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        let failure = client.post::<()>("/services/create", &[0]).await.unwrap_err();
        assert!(
            matches!(client.verdict(failure), Failure::Unknown(text) if text.contains("has not answered"))
        );
    }
}
