//! Sends volumes to another node.

use std::sync::Arc;
use std::time::Duration;

use skep_engine::{Progress, Sending, Sent, Source};
use skep_identity::node_channel;
use skep_manager::backups::locate;
use skep_model::{NodeId, VolumeOrder};
use skep_wire::Wire;
use skep_wire::v1::SyncPiece;
use skep_wire::v1::volume_transfer_client::VolumeTransferClient;
use tokio_stream::wrappers::ReceiverStream;

use crate::pipe::{QUEUED, pipe, reason};
use crate::worker::DataWorker;

/// How long the leader may take to know the other node's port. A new one first has to hear from it.
const LOCATED: Duration = Duration::from_secs(30);
const LOCATE_RETRY: Duration = Duration::from_millis(250);

impl DataWorker {
    /// Renews the copy on one node. It gets the label of the order's operation only from stopped volumes.
    pub(crate) async fn send(
        &self,
        order: &VolumeOrder,
        to: NodeId,
        source: Source<'_>,
        progress: Arc<Progress>,
    ) -> Result<Sent, String> {
        let address = self.address_of(to).await?;
        let (outgoing, pieces) = tokio::sync::mpsc::channel(QUEUED);
        // The channel is new, so it has room.
        drop(outgoing.try_send(SyncPiece { group: order.group.to_wire(), data: Vec::new() }));
        let mut client = VolumeTransferClient::new(node_channel(&self.links.identity, to, address.clone()));
        let opened = client.sync(ReceiverStream::new(pieces)).await;
        let incoming = opened.map_err(|status| format!("cannot send to {address}: {}", reason(&status)))?;
        let (stream, pumping) = pipe(incoming.into_inner(), outgoing);
        let label = if matches!(source, Source::Stopped) { order.operation } else { order.id };
        let (key, label) = (order.group.to_string(), label.to_string());
        let sending = self.data.send(
            Sending { key: &key, volumes: &order.volumes, source, label: &label },
            stream,
            progress,
        );
        futures::future::join(sending, pumping).await.0.map_err(|error| error.to_string())
    }

    async fn address_of(&self, node: NodeId) -> Result<String, String> {
        let end = self.links.env.uptime() + LOCATED;
        loop {
            match locate(&self.links.contacts(), node).await {
                Ok(Some(address)) => return Ok(address),
                _ if self.links.env.uptime() < end => self.links.env.sleep(LOCATE_RETRY).await,
                Ok(None) => return Err("the other node has not opened its port for other nodes".into()),
                Err(error) => return Err(format!("no manager says where the other node is: {error}")),
            }
        }
    }
}
