//! The side of the task's node.

use std::io;

use axum::http::StatusCode;
use futures::StreamExt;
use skep_model::{CallPiece, Reach, TaskId};
use skep_runtime::Duplex;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::mpsc::Sender;
use tokio_stream::wrappers::ReceiverStream;

use super::data::{received, send_all, send_read};
use crate::context::api::Api;
use crate::host::containers::{ContainerHost, ExecHost};
use crate::host::files::{FileHost, FilesUpload};
use crate::host::parts::Host;
use crate::host::streams::Upload;
use crate::http::refusal::Refusal;
use crate::uses;

uses! {
    /// What answers the calls into the tasks of this node.
    pub TaskAccess { containers: dyn ContainerHost, exec: dyn ExecHost, files: dyn FileHost }
}

impl TaskAccess {
    pub fn new(api: Api, host: &Host) -> Self {
        Self { api, containers: host.containers.clone(), exec: host.exec.clone(), files: host.files.clone() }
    }
}

/// Answers a call in the background, until it is done, the caller has gone, or the daemon shuts down.
pub fn answer(access: &TaskAccess, task: TaskId, what: Reach, line: Duplex<CallPiece>) {
    let Duplex { incoming, outgoing } = line;
    let own = access.clone();
    let answering = async move {
        let served = async {
            let input = received(ReceiverStream::new(incoming));
            if let Err(Refusal { status, message, .. }) = serve(&own, task, what, input, &outgoing).await {
                send_answer(&outgoing, status, message).await;
            }
        };
        tokio::select! {
            biased;
            () = own.api.shutdown.cancelled() => {}
            () = outgoing.closed() => {}
            () = served => {}
        }
    };
    access.api.env.spawn("call into a task", answering).detach();
}

/// An error means that no answer was sent yet.
async fn serve(
    access: &TaskAccess,
    task: TaskId,
    what: Reach,
    input: Upload,
    line: &Sender<CallPiece>,
) -> Result<(), Refusal> {
    // If this fails, the caller has gone, and the call is dropped.
    let _ = line.send(CallPiece::Begun).await;
    let container = access.containers.task_container(task);
    let container = container.ok_or_else(|| Refusal::not_found(format!("task {task} has no container")))?;
    match what {
        Reach::Port(port) => {
            let mut server =
                Server { stream: access.exec.container_connect(&container, port).await?, has_ended: false };
            send_answer(line, StatusCode::OK, String::new()).await;
            server.has_ended = carry(&mut server.stream, input, line).await.is_ok();
        }
        Reach::Stat(path) => {
            send_answer(
                line,
                StatusCode::OK,
                access.files.container_path(&container, &path).await?.to_header(),
            )
            .await;
        }
        Reach::Pack(path) => {
            let (stat, archive) = access.files.container_archive(&container, &path).await?;
            send_answer(line, StatusCode::OK, stat.to_header()).await;
            // The failure is logged where the archive is made, and the caller misses the end.
            let _ = send_all(archive, line).await;
        }
        Reach::Unpack { path, keeps_kinds, to_user } => {
            access
                .files
                .container_unpack(FilesUpload { container, path, keeps_kinds, to_user }, input)
                .await?;
            send_answer(line, StatusCode::OK, String::new()).await;
        }
    }
    Ok(())
}

async fn send_answer(line: &Sender<CallPiece>, status: StatusCode, text: String) {
    // If this fails, the caller has gone.
    let _ = line.send(CallPiece::Answer { status: status.as_u16(), text }).await;
}

/// The connection to a server in the task. Unless both directions have ended, dropping it resets it, so that the server
/// does not take a part of its input for the whole.
struct Server {
    stream: TcpStream,
    has_ended: bool,
}

impl Drop for Server {
    fn drop(&mut self) {
        if !self.has_ended {
            // This fails only for a connection that is gone already.
            let _ = self.stream.set_zero_linger();
        }
    }
}

/// Copies bytes until both directions have ended.
async fn carry(server: &mut TcpStream, mut input: Upload, line: &Sender<CallPiece>) -> io::Result<()> {
    let (reading, mut writing) = server.split();
    let to_server = async {
        while let Some(bytes) = input.next().await {
            // A server that has closed the connection may have answered first.
            if writing.write_all(&bytes?).await.is_err() {
                break;
            }
        }
        let _ = writing.shutdown().await;
        Ok(())
    };
    futures::try_join!(to_server, send_read(reading, line)).map(drop)
}
