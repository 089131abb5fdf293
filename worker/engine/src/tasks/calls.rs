//! Long-running calls from users to this node: logs and commands in containers. The others go to the node's API.

use std::sync::Arc;

use skep_model::{CallPiece, ExecSpec, LogQuery, NodeCall, TaskId};
use skep_runtime::Duplex;

use crate::containers::logs::read::LogRequest;
use crate::containers::store::id::container_id;
use crate::engine::Engine;
use crate::error::EngineError;

impl Engine {
    /// Serves a call until it is done or the caller has gone.
    pub async fn serve(self: &Arc<Self>, call: NodeCall, mut line: Duplex<CallPiece>) {
        let done = match call {
            NodeCall::Logs(task, query) => self.serve_logs(task, query, &line).await,
            NodeCall::Exec(task, spec) if spec.command.command.is_empty() => {
                self.serve_one_off(task, &mut line).await
            }
            NodeCall::Exec(task, spec) => self.serve_exec(task, &spec, &mut line).await,
            // If the API has stopped, the line closes.
            NodeCall::Report(_) | NodeCall::Reach(..) => {
                return drop(self.api_calls.send((call, line)).await);
            }
        };
        if let Err(error) = done {
            let missing = matches!(error, EngineError::NoContainer(_));
            let failed =
                CallPiece::Failed { missing, exit_code: error.exit_code(), reason: error.to_string() };
            // If this cannot be sent, the caller has gone.
            let _ = line.outgoing.send(failed).await;
        }
    }

    async fn serve_logs(
        self: &Arc<Self>,
        task: TaskId,
        query: LogQuery,
        line: &Duplex<CallPiece>,
    ) -> Result<(), EngineError> {
        let LogQuery { since_ns, until_ns, tail, follow } = query;
        let request = LogRequest { since_ns, until_ns, tail, follow };
        let mut lines = self.containers.logs.read(&container_id(task), request).await?;
        if line.outgoing.send(CallPiece::Begun).await.is_err() {
            return Ok(());
        }
        loop {
            let next = tokio::select! {
                biased;
                () = line.outgoing.closed() => return Ok(()),
                next = lines.next() => next?,
            };
            let Some(next) = next else { return Ok(()) };
            if line.outgoing.send(piece(next)).await.is_err() {
                return Ok(());
            }
        }
    }

    async fn serve_exec(
        self: &Arc<Self>,
        task: TaskId,
        spec: &ExecSpec,
        line: &mut Duplex<CallPiece>,
    ) -> Result<(), EngineError> {
        let mut own = self.containers.exec.exec(&container_id(task), spec).await?;
        if line.outgoing.send(CallPiece::Begun).await.is_err() {
            return Ok(());
        }
        let Duplex { incoming, outgoing } = line;
        // Input and output are carried independently: a command may read no input until its output is taken.
        let typing = async {
            while let Some(piece) = incoming.recv().await {
                // A command that has ended reads no more input, but its last output may still be on its way.
                if own.outgoing.send(piece).await.is_err() {
                    break;
                }
            }
            std::future::pending::<()>().await
        };
        let showing = async {
            while let Some(piece) = own.incoming.recv().await {
                if outgoing.send(piece).await.is_err() {
                    break;
                }
            }
        };
        tokio::select! {
            biased;
            () = outgoing.closed() => {}
            () = showing => {}
            () = typing => {}
        }
        Ok(())
    }
}

fn piece(line: skep_keeper::log::LogLine) -> CallPiece {
    let mut text = line.bytes;
    if !line.partial {
        text.push(b'\n');
    }
    let stderr = line.stream == skep_keeper::log::Stream::Stderr;
    CallPiece::Line { at_ns: line.timestamp_ns, stderr, text }
}
