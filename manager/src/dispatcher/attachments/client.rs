//! Calls to the leader for attaching standalone containers to networks.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use skep_model::{AttachmentId, AttachmentRequest, EndpointNetwork, NetworkId, deadlines};
use skep_wire::v1::dispatcher_client::DispatcherClient;
use skep_wire::{Wire, WireError, v1};
use thiserror::Error;
use tonic::{Code, Request, Response, Status};

use crate::consensus::contacts::{ContactError, Contacts, NoLeader};

/// The result of attaching a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attached {
    /// The id of the attachment.
    pub attachment: AttachmentId,
    /// The networks, each with the container's address.
    pub places: Vec<(EndpointNetwork, Ipv4Addr)>,
}

/// The container could not be attached.
#[derive(Debug, Error)]
pub enum AttachmentCallError {
    /// A network does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The request was refused.
    #[error("{0}")]
    Refused(String),
    /// No manager leads or answers.
    #[error("swarm networks need a manager, but none could handle the request: {0}")]
    Unavailable(#[from] NoLeader),
    /// The leader's answer is not valid.
    #[error(
        "swarm networks need a manager, but none could handle the request: its answer cannot be read: {0}"
    )]
    Unreadable(#[from] WireError),
}

/// Attaches a container of this node to networks.
///
/// # Errors
/// If the container cannot be attached, or no manager answers. In the second case it may have been attached
/// all the same.
pub async fn attach(contacts: &Contacts, wish: &AttachmentRequest) -> Result<Attached, AttachmentCallError> {
    let request = &|| v1::AttachRequest {
        container: wish.container.clone(),
        name: wish.name.clone(),
        places: wish.networks.to_wire(),
    };
    let asked = contacts.ask_leader(|channel| async move {
        settled(DispatcherClient::new(channel).attach(timed(request())).await)
    });
    Ok(attached(asked.await??)?)
}

/// Reports which attachments this node still has. Returns those that managers do not know.
///
/// # Errors
/// If no manager answers.
pub async fn keep(
    contacts: &Contacts,
    kept: &BTreeSet<AttachmentId>,
    host_id: u64,
) -> Result<Vec<AttachmentId>, AttachmentCallError> {
    let attachments: Vec<AttachmentId> = kept.iter().copied().collect();
    let request = &|| v1::KeepAttachmentsRequest { attachments: attachments.to_wire(), host_id };
    let asked = contacts.ask_leader(|channel| async move {
        settled(DispatcherClient::new(channel).keep_attachments(timed(request())).await)
    });
    Ok(Wire::from_wire(asked.await??.unknown)?)
}

/// The leader's answer. A refusal that only the leader can give is an answer too; after any other error the
/// next manager is asked.
fn settled<T>(answer: Result<Response<T>, Status>) -> Result<Result<T, AttachmentCallError>, ContactError> {
    let status = match answer {
        Ok(answer) => return Ok(Ok(answer.into_inner())),
        Err(status) => status,
    };
    let message = status.message().to_owned();
    match status.code() {
        Code::NotFound => Ok(Err(AttachmentCallError::NotFound(message))),
        Code::FailedPrecondition | Code::InvalidArgument | Code::PermissionDenied => {
            Ok(Err(AttachmentCallError::Refused(message)))
        }
        _ => Err(status.into()),
    }
}

fn timed<T>(request: T) -> Request<T> {
    let mut request = Request::new(request);
    request.set_timeout(deadlines::ATTACHMENT_CALL);
    request
}

fn attached(answer: v1::AttachResponse) -> Result<Attached, WireError> {
    let v1::AttachResponse { attachment, networks, addresses } = answer;
    let networks: Vec<EndpointNetwork> = Wire::from_wire(networks)?;
    let addresses: Vec<(NetworkId, Ipv4Addr)> = Wire::from_wire(addresses)?;
    let places = networks.into_iter().zip(addresses.into_iter().map(|(_, address)| address)).collect();
    Ok(Attached { attachment: Wire::from_wire(attachment)?, places })
}
