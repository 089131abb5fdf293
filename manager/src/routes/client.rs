//! Asks the leader about routes.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_model::{ProxyReport, ProxyStatus, ProxyUpdate};
use skep_wire::v1::proxies_client::ProxiesClient;
use skep_wire::{Wire, v1};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use crate::consensus::contacts::{ContactError, Contacts, NoLeader};

/// Time limit for the answer of one manager.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The first update has all routes and certificates.
const UPDATE_BYTES_MAX: usize = 1 << 30;
const REPORTS_QUEUED: usize = 4;

/// Opens the stream of this node's proxy. Its updates end when the manager no longer leads.
///
/// # Errors
/// If no manager leads or answers.
pub async fn follow(
    contacts: &Contacts,
) -> Result<(mpsc::Sender<ProxyReport>, BoxStream<'static, ProxyUpdate>), NoLeader> {
    let asked = contacts.ask_leader(|channel| async move {
        let (reports, outgoing) = mpsc::channel::<ProxyReport>(REPORTS_QUEUED);
        let mut client = ProxiesClient::new(channel).max_decoding_message_size(UPDATE_BYTES_MAX);
        let opening = client.follow(ReceiverStream::new(outgoing).map(|report| report.to_wire()));
        let updates =
            tokio::time::timeout(CALL_TIMEOUT, opening).await.map_err(|_| ContactError::Silent)??;
        let read = |update: Result<v1::ProxyUpdate, tonic::Status>| ProxyUpdate::from_wire(update.ok()?).ok();
        Ok((reports, tokio_stream::StreamExt::map_while(updates.into_inner(), read).boxed()))
    });
    asked.await
}

/// The latest requests of all routes, and what proxies cannot serve.
///
/// # Errors
/// If no manager leads or answers.
pub async fn status(contacts: &Contacts) -> Result<ProxyStatus, NoLeader> {
    let asked = contacts.ask_leader(|channel| async move {
        let mut client = ProxiesClient::new(channel).max_decoding_message_size(UPDATE_BYTES_MAX);
        let answer = tokio::time::timeout(CALL_TIMEOUT, client.status(v1::ProxyStatusRequest {})).await;
        Ok(ProxyStatus::from_wire(answer.map_err(|_| ContactError::Silent)??.into_inner())?)
    });
    asked.await
}
