//! Gets a starting container its addresses, from this node and from the managers.

use skep_model::{AttachmentRequest, NamedNetwork};

use super::attachments::{AssignedAddresses, Attachments};
use super::connect::StandaloneNetworks;
use crate::containers::model::container::Container;
use crate::containers::model::standalone::StandaloneRecord;
use crate::error::EngineError;
use crate::networks::NetworkConnection;

/// The addresses that a container has while it runs, from managers or from this node.
pub(crate) struct AllocatedAddresses {
    pub(crate) networks: Vec<NetworkConnection>,
    pub(crate) attachment: Option<String>,
    /// Held until the attachment is recorded.
    pub(crate) _noting: Option<tokio::sync::OwnedMutexGuard<()>>,
}

impl StandaloneNetworks {
    pub(crate) async fn allocate(
        &self,
        container: &Container,
        standalone: &StandaloneRecord,
        attachments: &dyn Attachments,
    ) -> Result<AllocatedAddresses, EngineError> {
        let places = standalone.network.places();
        let mut own = Vec::new();
        let mut connected = AllocatedAddresses { networks: Vec::new(), attachment: None, _noting: None };
        let taken = self.allocate_addresses(&places, &mut own, container, attachments);
        let granted = match taken.await {
            Ok(granted) => granted,
            Err(error) => {
                self.networks.local.release(&own);
                return Err(error);
            }
        };
        let mut networks = Vec::new();
        if let Some(granted) = granted {
            networks = granted.networks;
            connected.attachment = Some(granted.attachment);
            connected._noting = Some(granted.noting);
        }
        // The first network that was named gives the address for the outside.
        let first_is_own =
            places.first().is_some_and(|place| self.networks.local.find(&place.network).is_some());
        connected.networks = if first_is_own { [own, networks].concat() } else { [networks, own].concat() };
        Ok(connected)
    }

    /// Takes addresses on the node's own networks into `own`, and asks managers for those of the swarm.
    async fn allocate_addresses(
        &self,
        places: &[NamedNetwork],
        own: &mut Vec<NetworkConnection>,
        container: &Container,
        attachments: &dyn Attachments,
    ) -> Result<Option<AssignedAddresses>, EngineError> {
        let mut others = Vec::new();
        for place in places {
            match self.networks.local.connect(place)? {
                Some(connection) => {
                    own.push(connection);
                    self.networks.refuse_overlap(own.last())?;
                }
                None => others.push(place),
            }
        }
        if others.is_empty() {
            return Ok(None);
        }
        let (container, name) = (container.info.id.clone(), container.info.name.clone());
        let networks = others.iter().copied().map(super::connect::requested).collect::<Result<_, _>>()?;
        let mut granted = attachments.attach(AttachmentRequest { container, name, networks }).await?;
        for connection in &mut granted.networks {
            let is_it = |place: &&&NamedNetwork| {
                place.network == connection.name || connection.network.starts_with(&place.network)
            };
            connection.options =
                others.iter().find(is_it).map(|place| place.options.clone()).unwrap_or_default();
        }
        Ok(Some(granted))
    }
}
