//! Sends volumes to another node.

use std::sync::Arc;
use std::time::Duration;

use skep_engine::{EngineError, Progress, SendRequest, Sent, Source};
use skep_identity::node_channel;
use skep_manager::backups::locate;
use skep_model::{NodeId, VolumeOrder};
use skep_runtime::{Env, Latest};
use skep_wire::Wire;
use skep_wire::v1::SyncPiece;
use skep_wire::v1::volume_transfer_client::VolumeTransferClient;
use tokio::sync::mpsc::Sender;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use crate::pipe::{QUEUED, pipe, reason};
use crate::worker::DataWorker;

/// How long the leader may take to know the other node's port. A new one first has to hear from it.
const LOCATED: Duration = Duration::from_secs(30);
const LOCATE_RETRY: Duration = Duration::from_millis(250);
/// How long a connection may still take once another node has its copy.
const STRAGGLER_WAIT: Duration = Duration::from_secs(2);
/// How often volumes are offered again to a node that has not heard of their new list yet.
const OFFER_RETRIES: u32 = 3;
const OFFER_PAUSE: Duration = Duration::from_millis(500);

impl DataWorker {
    /// Renews the copy on one node. It gets the label of the order's operation only from stopped volumes.
    /// The transfers of one order share `any_done`.
    pub(crate) async fn send(
        &self,
        order: &VolumeOrder,
        to: NodeId,
        source: Source<'_>,
        progress: Arc<Progress>,
        any_done: &Latest<bool>,
    ) -> Result<Sent, String> {
        let label = if matches!(source, Source::Stopped) { order.operation } else { order.id };
        let (key, label, mut retries) = (order.group.to_string(), label.to_string(), 0);
        loop {
            let (incoming, outgoing) = tokio::select! {
                biased;
                connected = Box::pin(self.connect(order, to)) => connected?,
                () = left_behind(&self.links.env, any_done) => return Err("the other node does not answer".into()),
            };
            let (stream, pumping) = pipe(incoming, outgoing);
            let what = SendRequest {
                key: &key,
                volumes: &order.volumes,
                source,
                label: &label,
                taken_at: order.since,
            };
            let sending = self.data.send(what, stream, Arc::clone(&progress));
            match futures::future::join(sending, pumping).await.0 {
                Ok(sent) => {
                    any_done.set(true);
                    return Ok(sent);
                }
                Err(EngineError::Copy(error)) if error.expects_other_trees() && retries < OFFER_RETRIES => {
                    retries += 1
                }
                Err(error) => return Err(error.to_string()),
            }
            self.links.env.sleep(OFFER_PAUSE).await;
        }
    }

    async fn connect(
        &self,
        order: &VolumeOrder,
        to: NodeId,
    ) -> Result<(Streaming<SyncPiece>, Sender<SyncPiece>), String> {
        let address = self.address_of(to).await?;
        let (outgoing, pieces) = tokio::sync::mpsc::channel(QUEUED);
        // The channel is new, so it has room.
        drop(outgoing.try_send(SyncPiece { group: order.group.to_wire(), data: Vec::new() }));
        let mut client = VolumeTransferClient::new(node_channel(&self.links.identity, to, address.clone()));
        let opened = client.sync(ReceiverStream::new(pieces)).await;
        let incoming = opened.map_err(|status| format!("cannot send to {address}: {}", reason(&status)))?;
        Ok((incoming.into_inner(), outgoing))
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

async fn left_behind(env: &Env, any_done: &Latest<bool>) {
    any_done.until(|done| *done).await;
    env.sleep(STRAGGLER_WAIT).await;
}
