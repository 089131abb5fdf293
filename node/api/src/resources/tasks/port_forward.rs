//! Connects a client to a port of a task on any node. Docker has no such call.

use std::io;

use axum::extract::{Path, Request};
use axum::http::header;
use axum::response::Response;
use futures::StreamExt;
use hyper::upgrade::OnUpgrade;
use skep_api_base::http::hijack::{switching, taken_over};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::relay::reach::{Call, TaskAccess, send_read};
use skep_model::{CallPiece, Reach};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};

/// `POST /tasks/{id}/forward?port=`: once the port has accepted, the connection is upgraded and carries raw bytes.
pub(crate) async fn forward(
    access: TaskAccess,
    Path(task): Path<String>,
    params: Params,
    mut request: Request,
) -> Result<Response, Refusal> {
    let text = params.get("port").unwrap_or_default();
    let Ok(port @ 1..) = text.parse::<u16>() else {
        return Err(Refusal::malformed(format!(
            "invalid port '{text}': send ?port= with a number from 1 to 65535"
        )));
    };
    let upgrade = request.extensions_mut().remove::<OnUpgrade>();
    let Some(upgrade) = upgrade.filter(|_| request.headers().contains_key(header::UPGRADE)) else {
        return Err(Refusal::malformed(
            "this call needs the headers 'Connection: Upgrade' and 'Upgrade: tcp'",
        ));
    };
    let mut call = Call::open(&access, &task, Reach::Port(port)).await?;
    call.answer().await?;
    let (shutdown, env) = (access.api.shutdown.clone(), access.api.env.clone());
    let carrying = async move {
        let carried = async { carry(taken_over(&env, upgrade).await.map_err(io::Error::other)?, call).await };
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            carried = carried => if let Err(error) = carried {
                tracing::debug!(%error, "a forwarded connection was interrupted");
            }
        }
    };
    access.api.env.spawn("forward", carrying).detach();
    Ok(switching("application/octet-stream"))
}

/// Copies bytes until the node closes the call, which it does when both directions have ended. Closing it here first could
/// lose the client's last bytes.
async fn carry(client: impl AsyncRead + AsyncWrite, mut call: Call) -> io::Result<()> {
    let ((reading, mut writing), outgoing) = (tokio::io::split(client), call.outgoing.clone());
    let to_client = async {
        loop {
            match call.next().await {
                Some(CallPiece::Data(bytes)) => writing.write_all(&bytes).await?,
                Some(CallPiece::DataEnd) => writing.shutdown().await?,
                _ => return Ok(()),
            }
        }
    };
    tokio::select! {
        biased;
        Err(error) = send_read(reading, &outgoing) => Err(error),
        ended = to_client => ended,
    }
}
