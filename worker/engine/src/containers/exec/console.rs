//! Live input and output of a container. The output does not pass through the log: every byte arrives, and the container
//! waits for a reader that is slow.

use std::io;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream as StdStream;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::FailureKind;
use skep_keeper::client::{Attached, AttachedEvent, AttachedInput, Client};
use skep_keeper::log::Stream;
use skep_runtime::Env;
use tokio::io::Interest;
use tokio::net::UnixStream;
use tokio::sync::{mpsc, oneshot};

use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::{Container, PendingClients};
use crate::containers::model::state::Phase;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::keeper::client::Keeper;

/// Number of pieces queued in each direction.
const PIECES_QUEUED: usize = 16;

/// A piece of output, or the reason why the rest is missing.
type OutputChunk = Result<(Stream, Vec<u8>), EngineError>;

/// Live connection to a container's input and output, from before its start to its end.
#[derive(Debug)]
pub struct Console {
    /// The container's output; closed when the container ends.
    pub output: mpsc::Receiver<OutputChunk>,
    /// The container's input. If the console was opened for typing, dropping it closes the container's standard input,
    /// unless that stays open.
    pub input: mpsc::Sender<Vec<u8>>,
    /// The lines of the log before this time, in nanoseconds since the epoch, are the output that came earlier. This is
    /// exact if the console was opened to follow the log.
    pub since_ns: u64,
}

/// Attaches clients to the input and output of containers.
#[derive(Debug)]
pub struct Consoles {
    env: Env,
    table: Arc<ContainerTable>,
    keeper: Arc<Keeper>,
    store: Arc<ContainerStore>,
}

impl Consoles {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            table: shared.table.clone(),
            keeper: shared.keeper.clone(),
            store: shared.store.clone(),
        })
    }

    /// Attaches to a container: at once if it runs, else at its next start. `types` tells that the caller provides the
    /// container's input.
    ///
    /// # Errors
    /// When there is no such container, or the caller wants to type into a task.
    pub async fn console(self: &Arc<Self>, reference: &str, types: bool) -> Result<Console, EngineError> {
        self.open_console(reference, types, false).await
    }

    /// The same for a client that reads the log first.
    ///
    /// # Errors
    /// As for [`Self::console`].
    pub async fn console_after_log(
        self: &Arc<Self>,
        reference: &str,
        types: bool,
    ) -> Result<Console, EngineError> {
        self.open_console(reference, types, true).await
    }

    async fn open_console(
        self: &Arc<Self>,
        reference: &str,
        types: bool,
        after_log: bool,
    ) -> Result<Console, EngineError> {
        let container = if types {
            self.store.find_standalone(reference, "attach to")?
        } else {
            self.table.find(reference)?
        };
        let closes = types && container.info.standalone.as_ref().is_some_and(|own| !own.stdin_stays_open);
        self.console_of(&container, closes, after_log).await
    }

    /// With `closes`, the end of the caller's input closes the container's.
    pub(crate) async fn console_of(
        &self,
        container: &Container,
        closes: bool,
        after_log: bool,
    ) -> Result<Console, EngineError> {
        let (state, ended_ns) = (container.state.clone(), container.state.get().finished_ns);
        let (sender, attached) = oneshot::channel();
        let mut since_ns = self.env.now().as_nanos();
        let made = {
            let mut waiting = container.waiting.0.lock();
            waiting.retain(|sender| !sender.is_closed());
            // A start first records the process's PID and then looks for waiting clients, so none is missed.
            match state.get().pid {
                Some(_) => Some(sender),
                None => {
                    waiting.push(sender);
                    None
                }
            }
        };
        if let Some(sender) = made {
            since_ns = self.attach_one(sender, &container.info.id, after_log).await?;
        }
        let (output, pieces) = mpsc::channel(PIECES_QUEUED);
        let (typed, input) = mpsc::channel(PIECES_QUEUED);
        let pumping = async move {
            let never_runs =
                state.until(|now| now.removed || (now.phase == Phase::Exited && now.finished_ns != ended_ns));
            let attached = tokio::select! {
                biased;
                attached = attached => attached,
                () = never_runs => return,
                () = output.closed() => return,
            };
            let Ok(attached) = attached else { return };
            if let Err(error) = pump(attached, &output, input, closes).await {
                tracing::warn!(%error, "lost the connection to a container's input and output");
                drop(output.send(Err(error)).await);
            }
        };
        self.env.spawn("console", pumping).detach();
        Ok(Console { output: pieces, input: typed, since_ns })
    }

    /// Sets the size of a container's terminal.
    ///
    /// # Errors
    /// When there is no such container, it does not run or has no terminal.
    pub async fn resize(&self, reference: &str, rows: u16, columns: u16) -> Result<(), EngineError> {
        let container = self.table.find(reference)?;
        let id = container.info.id.clone();
        let resized = self.keeper.call(move |client| client.resize(&id, rows, columns)).await;
        resized.map_err(|error| EngineError::State(format!("cannot resize container {reference}: {error}")))
    }

    /// Attaches the waiting clients to a container that is created but not started.
    pub(crate) async fn attach_waiting(&self, waiting: &PendingClients, id: &str) -> Result<(), EngineError> {
        let all = std::mem::take(&mut *waiting.0.lock());
        for sender in all.into_iter().filter(|sender| !sender.is_closed()) {
            self.attach_one(sender, id, false).await?;
        }
        Ok(())
    }

    /// Gives a client its connection, and returns the time at which its output begins in the log. If the container has
    /// just ended, it gets none, and so no output.
    async fn attach_one(
        &self,
        sender: oneshot::Sender<Attached>,
        id: &str,
        after_log: bool,
    ) -> Result<u64, EngineError> {
        let id = id.to_owned();
        let attach = move |client: &mut Client| match after_log {
            true => client.attach_after_log(&id).map(|(attached, since_ns)| (attached, Some(since_ns))),
            false => client.attach(&id).map(|attached| (attached, None)),
        };
        match self.keeper.call(attach).await {
            Ok((attached, since_ns)) => {
                // Sending fails if the client gave up meanwhile.
                drop(sender.send(attached));
                if let Some(since_ns) = since_ns {
                    return Ok(since_ns);
                }
            }
            Err(EngineError::Keeper(skep_keeper::Error::Refused(failure)))
                if matches!(failure.kind, FailureKind::NotFound | FailureKind::WrongState) => {}
            Err(error) => return Err(error),
        }
        Ok(self.env.now().as_nanos())
    }
}

/// Carries input and output until the container has ended, or the client has gone and its input is delivered. With
/// `closes`, the end of `input` closes the container's standard input.
async fn pump(
    mut attached: Attached,
    output: &mpsc::Sender<OutputChunk>,
    input: mpsc::Receiver<Vec<u8>>,
    closes: bool,
) -> Result<(), EngineError> {
    let failed = || EngineError::file("talk to the keeper");
    let hand = attached.input()?;
    // A duplicate of the keeper client's descriptor, used only to wait for readiness.
    let copy = attached.as_fd().try_clone_to_owned();
    let watched = copy.and_then(|fd| UnixStream::from_std(StdStream::from(fd))).map_err(failed())?;
    let typing = async {
        // A broken connection also ends the output, after what has already arrived.
        drop(type_in(hand, &watched, input, closes).await);
        output.closed().await;
    };
    tokio::select! {
        biased;
        () = typing => Ok(()),
        shown = show(&mut attached, &watched, output) => shown.map_err(failed()),
    }
}

async fn type_in(
    mut hand: AttachedInput,
    watched: &UnixStream,
    mut input: mpsc::Receiver<Vec<u8>>,
    closes: bool,
) -> io::Result<()> {
    while let Some(bytes) = input.recv().await {
        hand.push(&bytes).map_err(io::Error::other)?;
        flush(&mut hand, watched).await?;
    }
    if closes {
        hand.push_end().map_err(io::Error::other)?;
        flush(&mut hand, watched).await?;
    }
    Ok(())
}

async fn flush(hand: &mut AttachedInput, watched: &UnixStream) -> io::Result<()> {
    let send = || hand.flush().map_err(io::Error::other)?.then_some(()).ok_or_else(later);
    watched.async_io(Interest::WRITABLE, send).await
}

/// Sends the output on until the container has ended. What nobody listens to is discarded, so that the container gets
/// on to the rest of its input.
async fn show(
    attached: &mut Attached,
    watched: &UnixStream,
    output: &mpsc::Sender<OutputChunk>,
) -> io::Result<()> {
    let mut next = || attached.next_event(Some(Duration::ZERO)).map_err(io::Error::other);
    loop {
        // The client may hold events that it has received with earlier ones, while the socket has nothing.
        let event = match next()? {
            Some(event) => event,
            None => watched.async_io(Interest::READABLE, || next()?.ok_or_else(later)).await?,
        };
        let AttachedEvent::Output(stream, bytes) = event else { return Ok(()) };
        if output.send(Ok((stream, bytes))).await.is_err() {
            tokio::task::yield_now().await;
        }
    }
}

fn later() -> io::Error {
    io::ErrorKind::WouldBlock.into()
}
