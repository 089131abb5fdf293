//! The API's calls that connect clients to commands, consoles and ports in containers.

use futures::StreamExt;
use skep_api::{Console, ExecHost, HostError};
use skep_macros::boxed_async;
use skep_model::{CallPiece, ExecSpec};
use skep_runtime::Duplex;
use tokio::net::TcpStream;

use super::logs;
use crate::api::engine::{EngineAccess, refused};

/// Reaches into the containers of this node.
#[derive(Debug)]
pub(crate) struct NodeExec {
    pub(crate) engine: EngineAccess,
}

#[boxed_async]
impl ExecHost for NodeExec {
    async fn container_exec(&self, reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError> {
        let containers = self.engine.containers(reference)?;
        containers.exec.exec(reference, &spec).await.map_err(refused)
    }

    async fn container_console(
        &self,
        reference: &str,
        types: bool,
        after_log: bool,
    ) -> Result<Console, HostError> {
        let containers = self.engine.containers(reference)?;
        let console = match after_log {
            true => containers.consoles.console_after_log(reference, types).await,
            false => containers.consoles.console(reference, types).await,
        };
        let skep_engine::Console { output, input, since_ns } = console.map_err(refused)?;
        let output = futures::stream::unfold(output, |mut output| async move {
            let piece = output.recv().await?.map_err(refused);
            Some((piece.map(|(stream, bytes)| (logs::origin(stream), bytes.into())), output))
        });
        Ok(Console { output: output.boxed(), input, since_ns })
    }

    async fn container_resize(&self, reference: &str, rows: u16, columns: u16) -> Result<(), HostError> {
        self.engine.containers(reference)?.consoles.resize(reference, rows, columns).await.map_err(refused)
    }

    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError> {
        self.engine.containers(reference)?.exec.connect_inside(reference, port).await.map_err(refused)
    }
}
