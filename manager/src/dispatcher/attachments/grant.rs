//! Creates and removes attachments of standalone containers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    AttachedNetwork, Attachment, AttachmentId, AttachmentRequest, Change, EndpointNetwork, Invalid, Meta,
    NetworkId, NodeId, Transaction, deadlines, validate_container_name,
};
use skep_store::{View, WriteError};

use super::AttachmentError;
use super::removal::removals;
use crate::dispatcher::Dispatcher;
use crate::dispatcher::endpoints::endpoint_network;

/// Maximum length of a container id in bytes. Ours have 64 digits.
const ID_BYTES_MAX: usize = 128;
/// Time between two checks whether other nodes can reach it.
const ANNOUNCED_POLL: Duration = Duration::from_millis(20);

impl Dispatcher {
    /// Attaches a container to these networks, replacing its earlier attachment. Also returns the networks.
    /// On return, other nodes can reach the container, unless some did not respond within two seconds.
    ///
    /// # Errors
    /// If a network does not exist, accepts no standalone containers or has no free address, or if the store
    /// cannot be written. Then nothing is left behind.
    pub async fn attach(
        &self,
        node: NodeId,
        wish: &AttachmentRequest,
    ) -> Result<(Arc<Attachment>, Vec<EndpointNetwork>), AttachmentError> {
        validate_container_name("name", &wish.name)?;
        if wish.container.is_empty() || wish.container.len() > ID_BYTES_MAX {
            return Err(Invalid::new("container", "this is not the id of a container").into());
        }
        for alias in wish.networks.iter().flat_map(|place| &place.aliases) {
            validate_container_name("alias", alias)?;
        }
        let id = AttachmentId::new(self.env.random().id());
        self.writer.change(|view| Ok::<_, AttachmentError>((wished(view, node, id, wish)?, ()))).await?;
        match self.addressed(id).await {
            Ok(attachment) => {
                self.reported(attachment.meta.version).await;
                let view = self.writer.view();
                let networks = attachment.places.iter().map(|place| network_of(&view, place.network));
                Ok((Arc::clone(&attachment), networks.collect::<Result<_, _>>()?))
            }
            Err(error) => {
                self.writer
                    .change(|view| Ok::<_, WriteError>((Transaction { changes: removals(view, [id]) }, ())))
                    .await?;
                Err(error)
            }
        }
    }

    /// Removes all attachments of the node except these. Returns those in `kept` that are unknown.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn keep_attachments(
        &self,
        node: NodeId,
        kept: &BTreeSet<AttachmentId>,
    ) -> Result<Vec<AttachmentId>, AttachmentError> {
        self.writer
            .change(|view| {
                let known: BTreeSet<_> = view.node_attachments(node).map(|own| own.id).collect();
                let changes = removals(view, known.difference(kept).copied());
                Ok((Transaction { changes }, kept.difference(&known).copied().collect()))
            })
            .await
    }

    /// Waits until the attachment has its addresses.
    async fn addressed(&self, id: AttachmentId) -> Result<Arc<Attachment>, AttachmentError> {
        let versions = self.writer.store().version();
        let given = async {
            let mut seen = 0;
            loop {
                seen = versions.changed(seen).await.0;
                let view = self.writer.view();
                match view.attachment(id) {
                    Some(attachment) if attachment.is_ready() => return Ok(Arc::clone(attachment)),
                    Some(_) => {}
                    None => return Err(AttachmentError::NoAddress("it was removed meanwhile".into())),
                }
            }
        };
        match self.env.timeout(deadlines::ADDRESS_GIVEN, given).await {
            Ok(given) => given,
            Err(_) => {
                let view = self.writer.view();
                let error = view.attachment(id).map(|own| own.error.clone()).filter(|text| !text.is_empty());
                Err(AttachmentError::NoAddress(
                    error.unwrap_or_else(|| "no address was allocated in time".into()),
                ))
            }
        }
    }

    /// Waits until all nodes have applied this version of the store, but only for a limited time.
    async fn reported(&self, version: u64) {
        let reported = async {
            while !self.sessions.all_applied(&self.writer.view(), version, None) {
                self.env.sleep(ANNOUNCED_POLL).await;
            }
        };
        if self.env.timeout(deadlines::ADDRESS_ANNOUNCED, reported).await.is_err() {
            tracing::info!("a container starts before all nodes can reach it");
        }
    }
}

/// Creates the requested attachment and removes an earlier one of the same container.
fn wished(
    view: &View,
    node: NodeId,
    id: AttachmentId,
    wish: &AttachmentRequest,
) -> Result<Transaction, AttachmentError> {
    if view.node(node).is_none() {
        return Err(AttachmentError::UnknownNode(node));
    }
    let mut places: Vec<AttachedNetwork> = Vec::new();
    for place in &wish.networks {
        let found = view.find_network(&place.network);
        let network = found.map_err(|_| AttachmentError::NoNetwork(place.network.clone()))?;
        if network.removing {
            return Err(AttachmentError::NoNetwork(place.network.clone()));
        }
        if !network.spec.attachable || network.spec.ingress {
            return Err(AttachmentError::NotAttachable(network.spec.name.clone()));
        }
        match places.iter_mut().find(|before| before.network == network.id) {
            // The same network under another name.
            Some(before) => before.aliases.extend(place.aliases.iter().cloned()),
            None => places.push(AttachedNetwork {
                network: network.id,
                aliases: place.aliases.clone(),
                address: None,
            }),
        }
    }
    let (container, name) = (wish.container.clone(), wish.name.clone());
    let earlier: Vec<_> =
        view.node_attachments(node).filter(|own| own.container == container).map(|own| own.id).collect();
    let mut changes = removals(view, earlier);
    let meta = Meta::default();
    changes.push(Change::Create(
        Attachment { id, meta, node, container, name, places, error: String::new() }.into(),
    ));
    Ok(Transaction { changes })
}

fn network_of(view: &View, id: NetworkId) -> Result<EndpointNetwork, AttachmentError> {
    endpoint_network(view, id).ok_or_else(|| AttachmentError::NoNetwork(id.to_string()))
}
