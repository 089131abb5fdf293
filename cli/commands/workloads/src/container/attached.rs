//! Attaches this terminal to a container, shows its output and returns its exit code.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use skep_client::{Client, Failure, LogReader, Nothing, Query};
use skep_rest::ExitResult;

use super::console;
use super::session::{Session, show};
use super::signals::Signals;

/// An exit code is one byte.
const CODES: i32 = 256;

/// Starts a container, shows its output and fails with its exit code if that is not 0.
///
/// If the container has a terminal, Ctrl-C goes to the container. Otherwise the session says what it does.
pub(super) async fn start(client: &Client, id: &str, session: Session) -> Result<(), Failure> {
    follow(client, id, session, true).await
}

/// The same for a container that runs already.
pub(super) async fn attach(client: &Client, id: &str, session: Session) -> Result<(), Failure> {
    follow(client, id, session, false).await
}

async fn follow(client: &Client, id: &str, session: Session, starts: bool) -> Result<(), Failure> {
    let path = format!("/containers/{id}");
    let begin = async || match starts {
        true => client.post::<Nothing>(&format!("{path}/start"), &Nothing::Null).await.map(drop),
        false => Ok(()),
    };
    // Wait before the start: a short-lived container may be gone right after it.
    let condition = match (session.removes, starts) {
        (true, _) => "removed",
        (false, true) => "next-exit",
        (false, false) => "not-running",
    };
    let wait = Query::new(format!("{path}/wait")).with("condition", condition);
    let on_signal = session.on_signal;
    if session.terminal || session.types {
        let console = console::Console::open(client, &path, session).await?;
        let ended = client.begin(wait.as_str()).await?;
        begin().await?;
        let mut signals = Signals::listen(on_signal)?;
        return match console.carry(client, &path, Some(&mut signals)).await? {
            console::CloseReason::Ended => finished(ended, client, &path, &mut signals).await,
            console::CloseReason::Detached => Ok(()),
        };
    }
    let attach =
        Query::new(format!("{path}/attach")).with("stream", "1").with("stdout", "1").with("stderr", "1");
    let (lines, ended) = tokio::try_join!(client.begin(attach.as_str()), client.begin(wait.as_str()))?;
    let mut lines = LogReader::new(lines);
    begin().await?;
    let mut signals = Signals::listen(on_signal)?;
    loop {
        tokio::select! {
            biased;
            () = signals.again() => signals.pass(client, &path).await,
            line = lines.next() => match line? {
                Some((channel, bytes)) => show(channel, &bytes)?,
                None => break,
            },
        }
    }
    finished(ended, client, &path, &mut signals).await
}

/// Waits for the container's exit code.
async fn finished(
    ended: Incoming,
    client: &Client,
    path: &str,
    signals: &mut Signals,
) -> Result<(), Failure> {
    let mut ended = std::pin::pin!(ended.collect());
    let answer = loop {
        tokio::select! {
            biased;
            () = signals.again() => signals.pass(client, path).await,
            answer = ended.as_mut() => break answer,
        }
    };
    let broke_off = || "lost the connection while waiting for the container";
    let bytes = answer.map_err(|error| Failure::operation(broke_off(), error))?.to_bytes();
    let result: ExitResult = serde_json::from_slice(&bytes).map_err(|_| {
        Failure::operation(broke_off(), "the daemon is shutting down; the container keeps running")
    })?;
    match u8::try_from(result.status_code.rem_euclid(CODES)) {
        Ok(0) | Err(_) => Ok(()),
        Ok(code) => Err(Failure::Ended(code)),
    }
}
