//! Connects a client to the process of a one-off command, before that starts.

use skep_keeper::log::Stream;
use skep_model::{CallPiece, TaskId};
use skep_runtime::Duplex;

use crate::containers::exec::console::Console;
use crate::containers::exec::interactive::END_OF_INPUT;
use crate::containers::model::state::Phase;
use crate::containers::store::id::container_id;
use crate::engine::Engine;
use crate::error::EngineError;

impl Engine {
    /// If the client goes away, the command's input ends, and it keeps running.
    pub(super) async fn serve_one_off(
        &self,
        task: TaskId,
        line: &mut Duplex<CallPiece>,
    ) -> Result<(), EngineError> {
        let container = self.containers.table.find(&container_id(task))?;
        let Console { mut output, input, .. } =
            self.containers.consoles.console_of(&container, true, false).await?;
        let Duplex { incoming, outgoing } = line;
        // Sending fails only if the client has gone or the command has ended, and either ends the call.
        let _ = outgoing.send(CallPiece::Begun).await;
        let typing = async {
            let mut input = Some(input);
            while let Some(piece) = incoming.recv().await {
                match (piece, &input) {
                    (CallPiece::Input(bytes), Some(open)) => drop(open.send(bytes).await),
                    (CallPiece::InputEnd, Some(open)) if container.info.terminal => {
                        drop(open.send(vec![END_OF_INPUT]).await)
                    }
                    (CallPiece::InputEnd, _) => input = None,
                    (CallPiece::Resize { rows, columns }, _) => {
                        drop(self.containers.consoles.resize(&container.info.id, rows, columns).await)
                    }
                    _ => {}
                }
            }
            std::future::pending().await
        };
        let showing = async {
            while let Some((stream, bytes)) = output.recv().await.transpose()? {
                let _ = outgoing.send(CallPiece::Output { stderr: stream == Stream::Stderr, bytes }).await;
            }
            let ended = container.state.wait_for(|state| state.removed || state.phase == Phase::Exited).await;
            let code =
                ended.exit_code.ok_or_else(|| EngineError::State("the container was removed".into()))?;
            let _ = outgoing.send(CallPiece::Exit(code)).await;
            Ok(())
        };
        tokio::select! {
            biased;
            () = outgoing.closed() => Ok(()),
            shown = showing => shown,
            never = typing => never,
        }
    }
}
