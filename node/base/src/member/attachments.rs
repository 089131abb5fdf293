//! Requests addresses for standalone containers on swarm networks from the managers, and keeps the managers
//! informed which ones are in use.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use skep_engine::{AssignedAddresses, AttachError, Attachments, Engine, NetworkConnection};
use skep_identity::LiveIdentity;
use skep_macros::boxed_async;
use skep_manager::Contacts;
use skep_manager::attachments::{AttachmentCallError, attach, keep};
use skep_model::{AttachmentId, AttachmentRequest, EndpointNetwork};
use skep_runtime::{Backoff, Env, Latest};
use tokio::sync::Mutex;

/// First delay after the managers could not be reached; it grows.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Longest such delay.
const RETRY_LONGEST: Duration = Duration::from_secs(15);
/// Interval of reports to the managers while there are attachments, even if nothing has changed.
const PERIOD: Duration = Duration::from_secs(300);

/// Requests attachments from the managers, while this node is a member of their swarm.
#[derive(Clone, Debug)]
pub struct MemberAttachments {
    pub(crate) identity: LiveIdentity,
    pub(crate) managers: Latest<Vec<String>>,
    pub(crate) engine: Arc<Engine>,
    /// Held from a request until the engine has recorded the result, and during a report: managers drop
    /// attachments that the report does not contain.
    pub(crate) noting: Arc<Mutex<()>>,
}

/// For a node that cannot reach managers because it is in no swarm or its keys are locked.
#[derive(Clone, Copy, Debug)]
pub struct NoAttachments;

#[boxed_async]
impl Attachments for MemberAttachments {
    async fn attach(&self, request: AttachmentRequest) -> Result<AssignedAddresses, AttachError> {
        let noting = Arc::clone(&self.noting).lock_owned().await;
        let attached = attach(&self.contacts(), &request).await.map_err(|error| {
            // The managers may have created the attachment although the call failed.
            self.engine.containers.store.attachments_changed();
            refused(error)
        })?;
        let ipv6 = self.engine.has_ipv6();
        let connection = |(network, address): (EndpointNetwork, Ipv4Addr)| {
            let subnet6 = network.subnet6.filter(|_| ipv6);
            NetworkConnection::new(&EndpointNetwork { subnet6, ..network }, address)
        };
        let networks = attached.places.into_iter().map(connection).collect();
        Ok(AssignedAddresses { attachment: attached.attachment.to_string(), networks, noting })
    }
}

#[boxed_async]
impl Attachments for NoAttachments {
    async fn attach(&self, request: AttachmentRequest) -> Result<AssignedAddresses, AttachError> {
        let names: Vec<_> = request.networks.iter().map(|one| one.network.as_str()).collect();
        Err(AttachError::NotFound(format!(
            "network {} not found on this node, which is not an active member of a swarm; see \"skep network ls\"",
            names.join(", ")
        )))
    }
}

impl MemberAttachments {
    /// Tells managers which attachments this node has: at the start, after each end of an attachment, and at
    /// intervals.
    pub(crate) async fn keep(self, env: Env) {
        let ended = self.engine.containers.store.ended_attachments();
        let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
        loop {
            let (seen, _) = ended.get_versioned();
            match self.tell().await {
                Ok(any) => {
                    backoff.reset();
                    let period = if any { PERIOD } else { Duration::MAX };
                    let _ = env.timeout(period, ended.changed(seen)).await;
                }
                Err(error) => {
                    tracing::debug!(%error, "cannot tell the managers which containers use their networks");
                    env.sleep(backoff.next_random_wait(env.random().fraction())).await;
                }
            }
        }
    }

    fn contacts(&self) -> Contacts {
        Contacts::new(self.identity.clone(), self.managers.get())
    }

    /// Reports the attachments; returns whether there are any.
    async fn tell(&self) -> Result<bool, AttachmentCallError> {
        let _noting = self.noting.lock().await;
        let held: BTreeSet<AttachmentId> =
            self.engine.containers.store.attachments().iter().filter_map(|id| id.parse().ok()).collect();
        for id in keep(&self.contacts(), &held, self.engine.host_id).await? {
            tracing::warn!(
                attachment = %id,
                "managers do not know a container's addresses any more, and may give them to others: restart the container"
            );
        }
        Ok(!held.is_empty())
    }
}

fn refused(error: AttachmentCallError) -> AttachError {
    let text = error.to_string();
    match error {
        AttachmentCallError::NotFound(_) => AttachError::NotFound(text),
        AttachmentCallError::Refused(_) => AttachError::Refused(text),
        AttachmentCallError::Unavailable(_) | AttachmentCallError::Unreadable(_) => {
            AttachError::Unavailable(text)
        }
    }
}
