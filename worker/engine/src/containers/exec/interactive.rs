//! Commands that users run in containers.

use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::Shared;
use rustix::termios::{Winsize, tcsetwinsize};
use skep_model::{CallPiece, ExecSpec};
use skep_runtime::{Duplex, Env};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::pipe::{Receiver, Sender};
use tokio::sync::{mpsc, oneshot};

use super::run_program::ContainerExec;
use crate::containers::model::programs::hook_process;
use crate::containers::model::ulimits::add_ulimits;
use crate::error::EngineError;

/// Number of pieces queued in each direction.
const PIECES_QUEUED: usize = 16;
/// Timeout of one call to the keeper that waits for the end. It is repeated as long as somebody wants the result.
const WAIT_AT_ONCE: Duration = Duration::from_secs(2);
/// How long to wait for more output after the command has ended: processes that it started may keep its
/// outputs open.
const LEFT_OUTPUT_WAIT: Duration = Duration::from_millis(500);
/// Bytes of each output still shown after the end: the most that a pipe holds (pipe(7), pipe-max-size).
/// Processes that the command started may go on writing.
const LEFT_OUTPUT_BYTES_MAX: usize = 1 << 20;
/// Bytes of output that are read at once.
const OUTPUT_BYTES: usize = 16 * 1024;
/// The character that a terminal treats as the end of input (Ctrl-D).
pub(crate) const END_OF_INPUT: u8 = 4;

/// Ready when the command has ended.
type ExitSignal = Shared<oneshot::Receiver<()>>;

/// Our ends of a command's standard input and output.
struct Pipes {
    /// Its standard input, if it has one.
    input: Option<Sender>,
    /// Its outputs; true for standard error.
    outputs: Vec<(bool, Receiver)>,
    /// Its terminal, to set its size.
    terminal: Option<OwnedFd>,
}

impl ContainerExec {
    /// Runs a command in a running container, and returns a line for its input and output. If the line is
    /// dropped, the command goes on, but nobody reads its output.
    ///
    /// # Errors
    /// When there is no such container, it does not run, or the command cannot be run.
    pub async fn exec(
        self: &Arc<Self>,
        reference: &str,
        spec: &ExecSpec,
    ) -> Result<Duplex<CallPiece>, EngineError> {
        let container = self.table.find(reference)?;
        let mut process = hook_process(&spec.command, &container.info.programs.base);
        process.terminal = spec.tty;
        add_ulimits(&mut process, &self.default_ulimits);
        let (pipes, given) = if spec.tty { (None, None) } else { piped(spec.stdin)? };
        let id = container.info.id.clone();
        let started = self
            .keeper
            .call(move |client| client.exec(&id, &process, given))
            .await
            .map_err(EngineError::of_start)?;
        let pipes = match (pipes, started.terminal) {
            (Some(pipes), _) => pipes,
            (None, Some(terminal)) => on_terminal(terminal)?,
            (None, None) => return Err(EngineError::Invalid("the keeper gave no terminal".into())),
        };
        let (own, there) = Duplex::new(PIECES_QUEUED);
        let this = Arc::clone(self);
        let exec = started.exec;
        self.env.spawn("exec", async move { this.attend(exec, pipes, there).await }).detach();
        Ok(own)
    }

    /// Carries input and output until the command has ended.
    async fn attend(&self, exec: u64, pipes: Pipes, line: Duplex<CallPiece>) {
        let Duplex { incoming, outgoing } = line;
        let Pipes { input, outputs, terminal } = pipes;
        let mut typing = std::pin::pin!(async {
            type_in(incoming, input, terminal).await;
            std::future::pending::<()>().await
        });
        let (end, no_more) = oneshot::channel::<()>();
        let mut showing = std::pin::pin!(show_all(&self.env, outputs, outgoing.clone(), no_more.shared()));
        let mut ended = std::pin::pin!(self.exec_ended(exec));
        let mut shown = false;
        let outcome = loop {
            tokio::select! {
                biased;
                outcome = ended.as_mut() => break outcome,
                () = typing.as_mut() => {}
                () = showing.as_mut(), if !shown => shown = true,
            }
        };
        drop(end);
        if !shown {
            showing.await;
        }
        let last = match outcome {
            Ok(code) => CallPiece::Exit(code),
            Err(error) => CallPiece::Failed { missing: false, exit_code: None, reason: error.to_string() },
        };
        // If this cannot be sent, nobody listens any more.
        let _ = outgoing.send(last).await;
    }

    /// Waits in a thread of its own: a few open shells would use up the runtime's threads for blocking calls.
    async fn exec_ended(&self, exec: u64) -> Result<i32, EngineError> {
        let (keeper, (sender, ended)) = (Arc::clone(&self.keeper), oneshot::channel());
        let wait = move || {
            while !sender.is_closed() {
                match keeper.blocking(|client| client.wait_exec(exec, WAIT_AT_ONCE)) {
                    Err(skep_keeper::Error::Timeout { .. }) => {}
                    ended => return drop(sender.send(ended)),
                }
            }
        };
        std::thread::Builder::new()
            .name("exec".into())
            .spawn(wait)
            .map_err(EngineError::file("start a thread"))?;
        Ok(ended.await.map_err(|_| EngineError::Stopped)??)
    }
}

/// Creates the pipes of a command: our ends, and the command's.
fn piped(stdin: bool) -> Result<(Option<Pipes>, Option<[OwnedFd; 3]>), EngineError> {
    let failed = EngineError::file("make a pipe");
    let made = || -> io::Result<(Pipes, [OwnedFd; 3])> {
        let (out, out_there) = io::pipe()?;
        let (error, error_there) = io::pipe()?;
        let (input, input_there): (Option<OwnedFd>, OwnedFd) = if stdin {
            let (there, own) = io::pipe()?;
            (Some(own.into()), there.into())
        } else {
            (None, std::fs::File::open("/dev/null")?.into())
        };
        let input = input.map(Sender::from_owned_fd).transpose()?;
        let reader = |end: io::PipeReader| Receiver::from_owned_fd(end.into());
        let outputs = vec![(false, reader(out)?), (true, reader(error)?)];
        let pipes = Pipes { input, outputs, terminal: None };
        Ok((pipes, [input_there, out_there.into(), error_there.into()]))
    };
    let (pipes, given) = made().map_err(failed)?;
    Ok((Some(pipes), Some(given)))
}

/// Our ends of a terminal.
fn on_terminal(terminal: OwnedFd) -> Result<Pipes, EngineError> {
    let made = || -> io::Result<Pipes> {
        rustix::io::ioctl_fionbio(&terminal, true)?;
        // A terminal is read and written, and waited for, as a pipe is.
        let output = Receiver::from_owned_fd_unchecked(terminal.try_clone()?)?;
        let input = Sender::from_owned_fd_unchecked(terminal.try_clone()?)?;
        Ok(Pipes { input: Some(input), outputs: vec![(false, output)], terminal: Some(terminal) })
    };
    made().map_err(EngineError::file("use a terminal"))
}

/// Passes input on to the command, until the sender has gone.
async fn type_in(
    mut incoming: mpsc::Receiver<CallPiece>,
    mut input: Option<Sender>,
    terminal: Option<OwnedFd>,
) {
    while let Some(piece) = incoming.recv().await {
        match piece {
            CallPiece::Input(bytes) => {
                if let Some(open) = &mut input
                    && open.write_all(&bytes).await.is_err()
                {
                    input = None;
                }
            }
            CallPiece::InputEnd => match (&terminal, input.take()) {
                (Some(_), Some(mut open)) => {
                    // If this fails, the command reads no more anyway.
                    let _ = open.write_all(&[END_OF_INPUT]).await;
                    input = Some(open);
                }
                (_, ended) => drop(ended),
            },
            CallPiece::Resize { rows, columns } => {
                let size = Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 };
                if let Some(terminal) = &terminal
                    && let Err(error) = tcsetwinsize(terminal, size)
                {
                    tracing::debug!(%error, "cannot resize a terminal");
                }
            }
            _ => {}
        }
    }
    // The input has ended, but a terminal stays open for further output.
    if terminal.is_some() {
        std::future::pending().await
    }
}

/// Sends the output on until all outputs have ended or nobody listens.
async fn show_all(
    env: &Env,
    outputs: Vec<(bool, Receiver)>,
    outgoing: mpsc::Sender<CallPiece>,
    ended: ExitSignal,
) {
    let each = outputs
        .into_iter()
        .map(|(stderr, output)| show(env, stderr, output, outgoing.clone(), ended.clone()));
    futures::future::join_all(each).await;
}

async fn show(
    env: &Env,
    stderr: bool,
    mut output: Receiver,
    outgoing: mpsc::Sender<CallPiece>,
    ended: ExitSignal,
) {
    let mut buffer = vec![0; OUTPUT_BYTES];
    let mut left = LEFT_OUTPUT_BYTES_MAX;
    while left > 0 {
        let read = tokio::select! {
            biased;
            read = output.read(&mut buffer) => read,
            () = left_waited(env, ended.clone()) => return,
        };
        // Reading a terminal that no process has open fails instead of reporting the end.
        let Ok(length @ 1..) = read else { return };
        if ended.clone().now_or_never().is_some() {
            left = left.saturating_sub(length);
        }
        let bytes = buffer.get(..length).unwrap_or_default().to_vec();
        // Waits however long the reader takes: none of the command's output is lost.
        if outgoing.send(CallPiece::Output { stderr, bytes }).await.is_err() {
            return;
        }
    }
}

async fn left_waited(env: &Env, ended: ExitSignal) {
    // Nothing is ever sent: this ends when the sender is dropped.
    let _ = ended.await;
    env.sleep(LEFT_OUTPUT_WAIT).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_reader_misses_nothing_of_a_command_that_has_ended() {
        const WRITTEN: usize = 60_000;
        let env = Env::real();
        // A process that the command started keeps its output open.
        let (mut writing, reading) = tokio::net::unix::pipe::pipe().unwrap();
        writing.write_all(&vec![b'x'; WRITTEN]).await.unwrap();
        let (end, ended) = oneshot::channel();
        drop(end);
        let (outgoing, mut incoming) = mpsc::channel(1);
        let showing = async { show_all(&env, vec![(false, reading)], outgoing, ended.shared()).await };
        let reading = async {
            let mut bytes = 0;
            while let Some(CallPiece::Output { bytes: piece, .. }) = incoming.recv().await {
                bytes += piece.len();
                env.sleep(20 * LEFT_OUTPUT_WAIT).await;
            }
            bytes
        };
        assert_eq!(tokio::join!(showing, reading).1, WRITTEN);
        drop(writing);
    }
}
