//! Receives the volumes of other nodes, as far as the managers allow it.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_identity::TlsPeer;
use skep_model::{InboundVolumes, VolumeGroupId};
use skep_wire::Wire;
use skep_wire::v1::SyncPiece;
use skep_wire::v1::volume_transfer_server::VolumeTransfer;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use crate::pipe::{QUEUED, pipe};
use crate::worker::DataWorker;

/// How long a sender waits for this node to hear of it from the managers.
const PERMISSION_WAIT: Duration = Duration::from_secs(15);

/// The service on the port between nodes.
#[derive(Debug)]
pub(crate) struct Receiver(pub(crate) Arc<DataWorker>);

#[tonic::async_trait]
impl VolumeTransfer for Receiver {
    type SyncStream = BoxStream<'static, Result<SyncPiece, Status>>;

    async fn sync(
        &self,
        request: Request<Streaming<SyncPiece>>,
    ) -> Result<Response<Self::SyncStream>, Status> {
        let (worker, env) = (Arc::clone(&self.0), self.0.links.env.clone());
        let peer = request.extensions().get::<TlsPeer>().and_then(|connection| connection.peer);
        let peer = peer.filter(|peer| peer.cluster == worker.links.cluster && peer.not_after > env.now());
        let from = peer
            .ok_or_else(|| {
                Status::unauthenticated("this call needs the certificate of a member of the swarm")
            })?
            .node;
        let mut incoming = request.into_inner();
        let permitted = async {
            let group = VolumeGroupId::from_wire(incoming.message().await?.unwrap_or_default().group)?;
            let is_it = |own: &InboundVolumes| own.group == group && own.from == from;
            Ok::<_, Status>(
                worker.inbound.wait_for(|all| all.iter().any(is_it)).await.into_iter().find(is_it),
            )
        };
        let permission = env.timeout(PERMISSION_WAIT, permitted).await.unwrap_or(Ok(None))?;
        let permission = permission.ok_or_else(|| {
            Status::permission_denied("the managers have not told that node to expect this")
        })?;
        worker
            .check_paths(&permission.paths)
            .await
            .map_err(|reason| Status::failed_precondition(format!("{reason}, or choose another node")))?;
        for image in &permission.images {
            Box::pin(worker.images.prefetch(&image.name, image.pull, &image.registry_login)).await.map_err(
                |error| {
                    Status::failed_precondition(format!(
                        "{} cannot get the tasks' image {}: {error}",
                        worker.hostname, image.name
                    ))
                },
            )?;
        }
        let (outgoing, pieces) = tokio::sync::mpsc::channel(QUEUED);
        let (stream, pumping) = pipe(incoming, outgoing);
        let receiving = async move {
            let key = permission.group.to_string();
            let is_it = |own: &InboundVolumes| own.group == permission.group && own.from == from;
            let expendable = worker.expendable.lock().clone();
            let receiving = worker.data.receive(&key, &permission.volumes, expendable, stream);
            tokio::select! {
                biased;
                // A failover must find the copy as it is, and not wait for a node that is gone.
                () = worker.inbound.until(|all| !all.iter().any(is_it)) => {}
                (received, ()) = futures::future::join(receiving, pumping) => {
                    if let Err(error) = received {
                        tracing::warn!(volumes = permission.volumes.join(","), %from, %error, "a copy was not renewed");
                    }
                }
            }
        };
        env.spawn("receiving volumes", receiving).detach();
        Ok(Response::new(ReceiverStream::new(pieces).map(Ok).boxed()))
    }
}
