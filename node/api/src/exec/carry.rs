//! Copies input and output between a client and a running command.

use std::sync::Arc;

use bytes::Bytes;
use futures::{Stream, stream};
use skep_api_base::host::logs::LogOrigin;
use skep_api_base::http::hijack::{InputEnd, type_in};
use skep_api_monitoring::logs::framed;
use skep_model::CallPiece;
use skep_runtime::{Duplex, Env};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;

use super::Exec;
use super::instances::LOST;

/// Copies data between a client's connection and a command until the command ends. If the client disconnects or
/// detaches, the command keeps running. With `raw`, the output has no frames.
pub(crate) async fn carry(
    exec: Arc<Exec>,
    raw: bool,
    line: Duplex<CallPiece>,
    connection: impl AsyncRead + AsyncWrite,
) {
    let Duplex { mut incoming, outgoing } = line;
    let (reading, mut writing) = tokio::io::split(connection);
    let typing = async {
        if exec.spec.stdin {
            let keys = exec.spec.tty.then(|| exec.detach.clone());
            if type_in(reading, keys, &outgoing, CallPiece::Input).await == InputEnd::Detach {
                return;
            }
            // An error means that the command has ended.
            let _ = outgoing.send(CallPiece::InputEnd).await;
        }
        std::future::pending::<()>().await
    };
    let showing = async {
        while let Some(bytes) = shown(&exec, raw, incoming.recv().await) {
            if writing.write_all(&bytes).await.is_err() {
                break;
            }
        }
    };
    tokio::select! {
        biased;
        () = typing => {}
        () = showing => {}
    }
    // An error means that the client has disconnected.
    let _ = writing.shutdown().await;
    drain(&exec, incoming).await;
}

/// The output of a command for a client that sends no input. If the client disconnects, the command keeps
/// running.
pub(crate) fn output(
    env: &Env,
    exec: Arc<Exec>,
    raw: bool,
    line: Duplex<CallPiece>,
) -> impl Stream<Item = Bytes> + use<> {
    let (sender, pieces) = mpsc::channel(1);
    let Duplex { mut incoming, outgoing } = line;
    let showing = async move {
        // The command gets no input. An error means that it has ended.
        let _ = outgoing.send(CallPiece::InputEnd).await;
        while let Some(bytes) = shown(&exec, raw, incoming.recv().await) {
            if sender.send(bytes).await.is_err() {
                break;
            }
        }
        drain(&exec, incoming).await;
    };
    env.spawn("exec", showing).detach();
    stream::unfold(pieces, async |mut pieces| Some((pieces.recv().await?, pieces)))
}

/// Waits until a command without a client has ended, and discards its output.
pub(crate) async fn drain(exec: &Exec, mut incoming: mpsc::Receiver<CallPiece>) {
    while exec.exit_code().is_none() {
        shown(exec, true, incoming.recv().await);
    }
}

/// Converts a piece of output for the client. Returns `None` at the end.
fn shown(exec: &Exec, raw: bool, piece: Option<CallPiece>) -> Option<Bytes> {
    match piece {
        Some(CallPiece::Output { stderr, .. }) if !exec.spec.tty && !exec.shows(stderr) => Some(Bytes::new()),
        Some(CallPiece::Output { bytes, .. }) if raw => Some(bytes.into()),
        Some(CallPiece::Output { stderr, bytes }) => {
            let origin = if stderr { LogOrigin::Stderr } else { LogOrigin::Stdout };
            Some(framed(origin, &bytes))
        }
        Some(CallPiece::Exit(code)) => {
            exec.ended(code);
            None
        }
        Some(CallPiece::Failed { reason, .. }) => {
            exec.ended(LOST);
            let text = format!("{reason}\n");
            Some(if raw { text.into() } else { framed(LogOrigin::Stderr, text.as_bytes()) })
        }
        Some(_) => Some(Bytes::new()),
        None => {
            if exec.exit_code().is_none() {
                exec.ended(LOST);
            }
            None
        }
    }
}
