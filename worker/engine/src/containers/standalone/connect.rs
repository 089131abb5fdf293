//! Connects containers that exist to networks, and disconnects them.

use std::io::ErrorKind;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use skep_model::{AttachmentRequest, NamedNetwork, RequestedNetwork, validate_named_network};
use skep_network::{NetworkError, namespace_of};
use tokio::sync::OwnedMutexGuard;

use super::Attachments;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::sandbox;
use crate::containers::model::standalone::{StandaloneRecord, StoredNetwork};
use crate::containers::model::state::Phase;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::networks::connection::NetworkConnection;
use crate::networks::{Links, Networks};

/// What a running container got on a network.
struct NewConnection {
    connection: NetworkConnection,
    /// On a network of the swarm: its id, and the managers' id of the attachment.
    attachment: Option<(String, String)>,
    /// Held until the attachment is recorded.
    noting: Option<OwnedMutexGuard<()>>,
}

/// Connects standalone containers to networks, and disconnects them.
#[derive(Debug)]
pub struct StandaloneNetworks {
    pub(super) networks: Arc<Networks>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) links: Arc<Links>,
    pub(super) store: Arc<ContainerStore>,
}

impl StandaloneNetworks {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            networks: shared.networks.clone(),
            table: shared.table.clone(),
            links: shared.links.clone(),
            store: shared.store.clone(),
        })
    }

    /// Connects a standalone container to another network. If it runs, it is there at once.
    ///
    /// # Errors
    /// When there is no such container or network, it is there already, or has no network of its own.
    pub async fn connect(
        self: &Arc<Self>,
        container: &str,
        place: NamedNetwork,
        attachments: &dyn Attachments,
    ) -> Result<(), EngineError> {
        validate_named_network(&place)?;
        let found = self.find_connectable(container, "connect")?;
        let _turn = found.turn.lock().await;
        let container = self.table.find(&found.info.id)?;
        let (mut record, mut places) = places_of(&container)?;
        if let Some(network) = self.networks.local.find(&place.network)
            && places.iter().any(|other| self.networks.local.find(&other.network).as_ref() == Some(&network))
        {
            return Err(already(&container, &place));
        }
        if places.iter().any(|other| other.network == place.network) {
            return Err(already(&container, &place));
        }
        let mut networks = container.info.networks.clone();
        let mut noting = None;
        if container.state.get().phase == Phase::Running {
            let joined = self.join(&container, &place, attachments).await?;
            record.joined.extend(joined.attachment);
            networks.push(joined.connection);
            noting = joined.noting;
        }
        let network = self.networks.local.find(&place.network);
        places.push(place);
        record.network = StoredNetwork::named(places);
        let new = networks.last().cloned();
        let outcome = self.reconnect(&container, record, networks).await;
        drop(noting);
        if outcome.is_err() && container.state.get().phase == Phase::Running {
            self.networks.local.release(new.as_slice());
            self.store.attachments_changed();
        }
        if let (Ok(()), Some(network)) = (&outcome, network) {
            self.networks.announce("connect", &network, Some(&container.info.id));
        }
        outcome
    }

    /// Disconnects a standalone container from a network.
    ///
    /// # Errors
    /// When there is no such container, or it is not on the network.
    pub async fn disconnect(self: &Arc<Self>, container: &str, network: &str) -> Result<(), EngineError> {
        let found = self.find_connectable(container, "disconnect")?;
        let _turn = found.turn.lock().await;
        let container = self.table.find(&found.info.id)?;
        let (record, mut places) = places_of(&container)?;
        let local = self.networks.local.find(network);
        let mut names = vec![network.to_owned()];
        names.extend(local.iter().flat_map(|local| [local.spec.name.clone(), local.id.to_string()]));
        let is_meant = |one: &NetworkConnection| names.contains(&one.name) || names.contains(&one.network);
        let (gone, networks): (Vec<_>, Vec<_>) = container.info.networks.iter().cloned().partition(is_meant);
        names.extend(gone.iter().flat_map(|one| [one.name.clone(), one.network.clone()]));
        let before = places.len();
        places.retain(|place| !names.contains(&place.network));
        if places.len() == before {
            return Err(EngineError::State(format!(
                "container {} is not connected to network {network}",
                container.info.name
            )));
        }
        let joined = record.joined.iter().filter(|(id, _)| !gone.iter().any(|one| one.network == *id));
        let record = StandaloneRecord {
            joined: joined.cloned().collect(),
            network: StoredNetwork::named(places),
            ..record
        };
        self.reconnect(&container, record, networks).await?;
        self.networks.local.release(&gone);
        self.store.attachments_changed();
        if let Some(local) = local {
            self.networks.announce("disconnect", &local, Some(&container.info.id));
        }
        Ok(())
    }

    fn find_connectable(&self, reference: &str, verb: &str) -> Result<Arc<Container>, EngineError> {
        let found = self.store.find_standalone(reference, verb)?;
        found.refuse_damaged(verb)?;
        Ok(found)
    }

    /// Gets a running container an address on a network. On a network of the swarm it is an attachment of its own.
    async fn join(
        &self,
        container: &Container,
        place: &NamedNetwork,
        attachments: &dyn Attachments,
    ) -> Result<NewConnection, EngineError> {
        if let Some(connection) = self.networks.local.connect(place)? {
            if let Err(error) = self.networks.refuse_overlap(Some(&connection)) {
                self.networks.local.release(std::slice::from_ref(&connection));
                return Err(error);
            }
            return Ok(NewConnection { connection, attachment: None, noting: None });
        }
        let granted = attachments.attach(AttachmentRequest {
            container: format!("{}+{:.20}", container.info.id, place.network),
            name: container.info.name.clone(),
            networks: vec![requested(place)?],
        });
        let granted = granted.await?;
        let connection = granted.networks.into_iter().next();
        let connection = connection.ok_or_else(|| EngineError::NoNetwork(place.network.clone()))?;
        let connection = NetworkConnection { options: place.options.clone(), ..connection };
        let attachment = Some((connection.network.clone(), granted.attachment));
        Ok(NewConnection { connection, attachment, noting: Some(granted.noting) })
    }

    async fn reconnect(
        self: &Arc<Self>,
        container: &Container,
        record: StandaloneRecord,
        networks: Vec<NetworkConnection>,
    ) -> Result<(), EngineError> {
        let info = ContainerInfo { networks, standalone: Some(Box::new(record)), ..container.info.clone() };
        self.change_network(container, info).await
    }

    /// Records a container's networks and names, after a running one has them.
    pub(crate) async fn change_network(
        self: &Arc<Self>,
        container: &Container,
        info: ContainerInfo,
    ) -> Result<(), EngineError> {
        let state = container.state.get();
        let pid = state.pid.and_then(|pid| i32::try_from(pid).ok());
        if let Some(pid) = pid.filter(|_| state.phase == Phase::Running && info.has_own_network())
            && let Some(namespace) = namespace_unless_ended(pid)?
        {
            let same = namespace.try_clone().map_err(EngineError::file("open the network namespace"))?;
            if let Err(error) = self.links.change(sandbox::sandbox(&info, namespace)).await {
                let before = sandbox::sandbox(&container.info, same);
                if let Err(error) = self.links.change(before).await {
                    tracing::warn!(container = info.id, %error, "a container's networks are incomplete until it is restarted");
                }
                return Err(error);
            }
        }
        self.store.rewrite_record(info).await
    }
}

/// None if the process has ended, which the container's state shows only a moment later.
fn namespace_unless_ended(pid: i32) -> Result<Option<OwnedFd>, NetworkError> {
    match namespace_of(pid) {
        Err(NetworkError::File { source, .. }) if source.kind() == ErrorKind::NotFound => Ok(None),
        opened => opened.map(Some),
    }
}

/// The request for a place on a network that this node does not have itself.
pub(super) fn requested(place: &NamedNetwork) -> Result<RequestedNetwork, EngineError> {
    if place.address.is_some() || place.address6.is_some() {
        return Err(EngineError::Invalid(format!(
            "network {} not found on this node, and on networks of the swarm managers choose the addresses: leave out the \
             address, or create a network of this node",
            place.network
        )));
    }
    Ok(RequestedNetwork { network: place.network.clone(), aliases: place.aliases.clone() })
}

/// The record of a container that has networks of its own, and these networks.
fn places_of(container: &Container) -> Result<(StandaloneRecord, Vec<NamedNetwork>), EngineError> {
    let record = container.info.standalone.as_deref().cloned();
    let record = record.ok_or_else(|| EngineError::NoContainer(container.info.id.clone()))?;
    let reason = match &record.network {
        StoredNetwork::None => "it was created with the network none",
        StoredNetwork::Host => "it uses the host's network",
        StoredNetwork::Container(_) => "it shares the network of another container",
        named => return Ok((record.clone(), named.places())),
    };
    Err(EngineError::State(format!(
        "container {} cannot be connected to networks: {reason}; create it again",
        container.info.name
    )))
}

fn already(container: &Container, place: &NamedNetwork) -> EngineError {
    EngineError::State(format!(
        "endpoint with name {} already exists in network {}",
        container.info.name, place.network
    ))
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use nix::sys::wait::{Id, WaitPidFlag, waitid};
    use nix::unistd::Pid;

    use super::*;

    #[test]
    fn a_process_that_has_ended_has_no_namespace_to_change() {
        let mut child = Command::new("true").spawn().unwrap();
        let pid = child.id().cast_signed();
        waitid(Id::Pid(Pid::from_raw(pid)), WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT).unwrap();
        assert!(namespace_unless_ended(pid).unwrap().is_none(), "its parent has not noticed yet");
        child.wait().unwrap();
        assert!(namespace_unless_ended(pid).unwrap().is_none());
        assert!(namespace_unless_ended(std::process::id().cast_signed()).unwrap().is_some());
    }
}
