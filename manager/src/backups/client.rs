//! Asks the leader for what an order needs.

use std::time::Duration;

use skep_model::{NodeId, VolumeOrder};
use skep_wire::v1::volume_access_client::VolumeAccessClient;
use skep_wire::{Wire, v1};
use tonic::{Code, Response, Status};

use crate::consensus::contacts::{ContactError, Contacts, NoLeader};

/// Time limit for the answer of one manager.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// The leader's answer, or its reason for refusing.
type Answer<T> = Result<Result<T, String>, NoLeader>;

/// The address of a node's port for other nodes; none if the leader does not know it yet.
///
/// # Errors
/// If no manager leads or answers.
pub async fn locate(contacts: &Contacts, node: NodeId) -> Result<Option<String>, NoLeader> {
    let asked = contacts.ask_leader(|channel| async move {
        answered(VolumeAccessClient::new(channel).locate(v1::LocateRequest { node: node.to_wire() })).await
    });
    Ok(asked.await?.ok().map(|answer| answer.address).filter(|address| !address.is_empty()))
}

/// The repository of one volume of an order.
#[derive(Clone, Debug)]
pub struct OrderedRepository(v1::RepositoryRequest);

impl OrderedRepository {
    pub fn new(order: &VolumeOrder, volume: &str) -> Self {
        Self(v1::RepositoryRequest { group: order.group.to_wire(), order: order.id, volume: volume.into() })
    }

    /// The URL of its target, and its key.
    ///
    /// # Errors
    /// If no manager leads or answers.
    pub async fn open(&self, contacts: &Contacts) -> Answer<(String, Vec<u8>)> {
        let asked = contacts.ask_leader(|channel| async move {
            answered(VolumeAccessClient::new(channel).open_repository(self.0.clone())).await
        });
        Ok(asked.await?.map(|access| (access.url, access.key)))
    }

    /// The URL for one request to it.
    ///
    /// # Errors
    /// If no manager leads or answers.
    pub async fn sign(&self, contacts: &Contacts, request: &[u8]) -> Answer<String> {
        let asked = contacts.ask_leader(|channel| async move {
            let request = v1::SignRequest { repository: Some(self.0.clone()), request: request.to_vec() };
            answered(VolumeAccessClient::new(channel).sign(request)).await
        });
        Ok(asked.await?.map(|signed| signed.url))
    }
}

/// A refusal of the leader is an answer: no other manager would give a better one.
async fn answered<T>(
    call: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<Result<T, String>, ContactError> {
    match tokio::time::timeout(CALL_TIMEOUT, call).await.map_err(|_| ContactError::Silent)? {
        Ok(answer) => Ok(Ok(answer.into_inner())),
        Err(status) if matches!(status.code(), Code::PermissionDenied | Code::FailedPrecondition) => {
            Ok(Err(status.message().to_owned()))
        }
        Err(status) => Err(status.into()),
    }
}
