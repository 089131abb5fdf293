//! Connects this terminal to a container's input and output.

use std::io::{IsTerminal, Read};

use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use rustix::termios::{OptionalActions, Termios, Winsize, tcgetattr, tcgetwinsize, tcsetattr};
use skep_client::{Client, Failure, Frames, Nothing, Query};
use skep_model::DetachKeys;
use skep_terminal::output;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use super::session::{Session, show};
use super::signals::Signals;

/// Bytes read at once.
const PIECE_BYTES: usize = 16 * 1024;

/// An open connection to a container's input and output.
pub(super) struct Console {
    connection: TokioIo<Upgraded>,
    session: Session,
}

/// Why the console was closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CloseReason {
    /// The process in the container ended.
    Ended,
    /// The user detached; the container keeps running.
    Detached,
}

impl Console {
    /// Attaches to a container before it is started.
    pub(super) async fn open(client: &Client, path: &str, session: Session) -> Result<Self, Failure> {
        let query = Query::new(format!("{path}/attach"))
            .with("stream", "1")
            .with("stdout", "1")
            .with("stderr", "1")
            .with("detachKeys", session.detach.text())
            .with_flag("stdin", session.types);
        Ok(Self { connection: client.take_over(query.as_str()).await?, session })
    }

    /// Uses a connection that is already upgraded.
    pub(super) fn over(connection: TokioIo<Upgraded>, session: Session) -> Self {
        Self { connection, session }
    }

    /// Copies input and output until the process ends or the user detaches.
    ///
    /// Without `asked`, a signal ends only this client: a command run by `exec` keeps running, as in Docker.
    pub(super) async fn carry(
        self,
        client: &Client,
        path: &str,
        mut asked: Option<&mut Signals>,
    ) -> Result<CloseReason, Failure> {
        let Session { terminal, types, detach, .. } = self.session;
        let raw = if terminal && types { RawMode::enter() } else { None };
        let mut resized = signal(SignalKind::window_change())
            .map_err(|error| Failure::operation("cannot listen for terminal size changes", error))?;
        if terminal {
            resize(client, path).await;
        }
        let (reading, writing) = tokio::io::split(self.connection);
        let mut typing = std::pin::pin!(async {
            if types { type_in(writing, terminal, detach).await } else { std::future::pending().await }
        });
        let mut showing = std::pin::pin!(show_all(reading, terminal));
        let left = loop {
            tokio::select! {
                biased;
                Some(asked) = again(asked.as_deref_mut()) => asked.pass(client, path).await,
                _ = resized.recv(), if terminal => resize(client, path).await,
                () = typing.as_mut() => break Ok(CloseReason::Detached),
                shown = showing.as_mut() => break shown.map(|()| CloseReason::Ended),
            }
        };
        drop(raw);
        left
    }
}

/// Gives the container's terminal the size of this one. Does nothing if standard output is not a terminal.
async fn resize(client: &Client, path: &str) {
    let Ok(Winsize { ws_row, ws_col, .. }) = tcgetwinsize(std::io::stdout()) else { return };
    let query =
        Query::new(format!("{path}/resize")).with("h", ws_row.to_string()).with("w", ws_col.to_string());
    // The container may have ended already, which is no error.
    drop(client.post::<Nothing>(query.as_str(), &Nothing::Null).await);
}

/// Sends typed input to the container and returns when the user detaches. At the end of the input it never
/// returns, so that the output decides when the console ends.
async fn type_in(mut writing: WriteHalf<TokioIo<Upgraded>>, terminal: bool, mut keys: DetachKeys) {
    let mut typed = typed();
    while let Some(bytes) = typed.recv().await {
        let (bytes, detaches) = if terminal { keys.filter(&bytes) } else { (bytes, false) };
        if writing.write_all(&bytes).await.is_err() {
            break;
        }
        if detaches {
            return;
        }
    }
    // Either the container has ended, or it must learn that its input has ended.
    drop(writing.shutdown().await);
    std::future::pending().await
}

/// Waits for the next signal; forever if signals are not handled here.
async fn again(asked: Option<&mut Signals>) -> Option<&Signals> {
    let Some(asked) = asked else { return std::future::pending().await };
    asked.again().await;
    Some(asked)
}

/// Reads standard input in a thread of its own, because a blocked read of a terminal cannot be cancelled. The
/// thread may outlive the console.
fn typed() -> mpsc::Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel(4);
    std::thread::spawn(move || {
        let mut buffer = vec![0; PIECE_BYTES];
        while let Ok(length @ 1..) = std::io::stdin().read(&mut buffer) {
            let bytes = buffer.get(..length).unwrap_or_default().to_vec();
            if sender.blocking_send(bytes).is_err() {
                return;
            }
        }
    });
    receiver
}

async fn show_all(mut reading: ReadHalf<TokioIo<Upgraded>>, terminal: bool) -> Result<(), Failure> {
    let mut buffer = vec![0; PIECE_BYTES];
    let mut frames = Frames::default();
    loop {
        // A read error counts as the end: the daemon may have been killed. The exit code is requested
        // separately.
        let Ok(length @ 1..) = reading.read(&mut buffer).await else { return Ok(()) };
        let bytes = buffer.get(..length).unwrap_or_default();
        if terminal {
            output::raw(bytes)?;
            continue;
        }
        frames.push(bytes);
        while let Some((channel, bytes)) = frames.next_frame()? {
            show(channel, &bytes)?;
        }
    }
}

/// Puts this terminal into raw mode, and restores its settings when dropped.
struct RawMode(Termios);

impl RawMode {
    fn enter() -> Option<Self> {
        let input = std::io::stdin();
        if !input.is_terminal() {
            return None;
        }
        let before = tcgetattr(&input).ok()?;
        let mut raw = before.clone();
        raw.make_raw();
        tcsetattr(&input, OptionalActions::Now, &raw).ok()?;
        Some(Self(before))
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        let _ = tcsetattr(std::io::stdin(), OptionalActions::Now, &self.0);
    }
}
