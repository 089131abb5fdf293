//! Requests that are repeated while the daemon or the swarm's leader is unavailable.

use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use skep_client::{Client, Failure};
use skep_model::deadlines;

/// Time between two attempts.
const PERIOD: Duration = Duration::from_millis(200);

/// Sends a GET for a command that waits. Retries, so that a leader election or an upgrade of the daemon does
/// not end the wait.
pub async fn get<T: DeserializeOwned>(client: &Client, path: &str) -> Result<T, Failure> {
    let deadline = Instant::now() + deadlines::CLIENT_PATIENCE;
    loop {
        match client.get(path).await {
            Err(failure) if may_pass(&failure) && Instant::now() < deadline => {}
            outcome => return outcome,
        }
        tokio::time::sleep(PERIOD).await;
    }
}

fn may_pass(failure: &Failure) -> bool {
    matches!(
        failure,
        Failure::NotRunning { .. } | Failure::Unreachable { .. } | Failure::Daemon { status: 503, .. }
    )
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::UnixListener;

    use super::*;

    #[tokio::test]
    async fn an_election_does_not_end_a_wait() {
        let dir = tempfile::tempdir().unwrap();
        let socket = dir.path().join("s");
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        let daemon = async {
            // At first no daemon listens.
            tokio::time::sleep(PERIOD).await;
            let listener = UnixListener::bind(&socket).unwrap();
            for (status, body) in
                [("503 Service Unavailable", r#"{"message":"no leader"}"#), ("200 OK", "[7]")]
            {
                let (mut stream, _) = listener.accept().await.unwrap();
                assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
                let answer = format!(
                    "HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
                    body.len()
                );
                stream.write_all(answer.as_bytes()).await.unwrap();
            }
        };
        let (answer, ()) = tokio::join!(get::<Vec<u8>>(&client, "/tasks"), daemon);
        assert_eq!(answer.unwrap(), [7]);
    }
}
