//! Starts a standalone container: from its record to a running process.

use std::sync::Arc;

use skep_model::{AttachmentRequest, NamedNetwork};

use super::attachments::{AssignedAddresses, Attachments};
use super::restart::Restarts;
use crate::containers::Containers;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::{ContainerState, Phase};
use crate::error::EngineError;
use crate::host::disk_space::check_room;
use crate::keeper::client::ignore_missing;
use crate::networks::connection::{HostPort, NetworkConnection};
use crate::networks::ports::chosen;

/// The addresses that a container has while it runs, from managers or from this node.
struct Connections {
    networks: Vec<NetworkConnection>,
    attachment: Option<String>,
    /// Held until the attachment is recorded.
    _noting: Option<tokio::sync::OwnedMutexGuard<()>>,
}

impl Containers {
    /// Starts a standalone container after connecting it to its networks; returns false if it already ran.
    ///
    /// # Errors
    /// When there is no such container, it gets no address on a network, a port is taken, or its command
    /// cannot be run. The container is then as before, or has ended.
    pub async fn start_standalone(
        self: &Arc<Self>,
        reference: &str,
        attachments: &dyn Attachments,
    ) -> Result<bool, EngineError> {
        self.start_counted(reference, attachments, false).await
    }

    /// The same. `again` tells that its restart policy starts it, not a user.
    pub(super) async fn start_counted(
        self: &Arc<Self>,
        reference: &str,
        attachments: &dyn Attachments,
        again: bool,
    ) -> Result<bool, EngineError> {
        let found = self.standalone(reference, "start")?;
        if found.state.get().phase != Phase::Running {
            found.refuse_damaged("start")?;
        }
        let id = found.info.id.clone();
        let turn = Arc::clone(&self.table.find(&id)?.turn);
        let _turn = turn.lock().await;
        let container = self.table.find(&id)?;
        let before = container.state.get();
        // A user may have stopped it while its policy waited for this turn.
        if before.phase == Phase::Running || (again && !container.waits_for_restart()) {
            return Ok(false);
        }
        let Err(error) = self.bring_up(&container, attachments, again).await else { return Ok(true) };
        if !again {
            // The user has seen the error.
            self.note_stopped(&container).await;
        }
        self.bring_down(&container, before, &error).await;
        Err(error)
    }

    async fn bring_up(
        self: &Arc<Self>,
        container: &Arc<Container>,
        attachments: &dyn Attachments,
        again: bool,
    ) -> Result<(), EngineError> {
        let Some(standalone) = container.info.standalone.clone() else {
            return Err(EngineError::NoContainer(container.info.id.clone()));
        };
        check_room(&self.data_root)?;
        let launch = standalone.launch();
        let early = self.begin_network(&container.info, &launch);
        if standalone.started || !container.info.networks.is_empty() {
            self.forget_run(&container.info.id).await?;
        }
        let Connections { networks, attachment, _noting } =
            self.take_connections(container, &standalone, attachments).await?;
        let count = if again { standalone.restarts.count + 1 } else { 0 };
        let restarts = Restarts { stopped: false, count, ..standalone.restarts };
        let noted = StandaloneRecord { started: true, attachment, restarts, ..*standalone };
        let no_ipv6 = networks.iter().all(|one| one.subnet6.is_empty());
        let info = ContainerInfo { networks, standalone: Some(Box::new(noted)), ..container.info.clone() };
        // A failed start releases the addresses that are known here.
        self.table.replace(info.clone());
        let wanted = info.standalone.as_ref().map(|standalone| standalone.ports.clone()).unwrap_or_default();
        let needs_ipv6 =
            |port: &HostPort| port.protocol == "udp" && port.address.is_some_and(|at| at.is_ipv6());
        if no_ipv6 && wanted.iter().any(needs_ipv6) {
            return Err(EngineError::State(
                "a UDP port is open on an IPv6 address, but none of the container's networks has IPv6 on this node: name \
                 an IPv4 address, or a network made with --ipv6"
                    .into(),
            ));
        }
        let info = self.with_ports(info, &wanted)?;
        self.note_run(info, None).await?;
        drop(_noting);
        let container = self.table.find(&container.info.id)?;
        container.state.set(ContainerState { phase: Phase::Created, ..ContainerState::default() });
        self.launch(&container, launch, early).await.map_err(EngineError::of_start)?;
        self.run_process(&container).await.map_err(EngineError::of_start)
    }

    /// Chooses a container's ports and puts them into the table, so that one that starts at the same time takes others.
    fn with_ports(&self, info: ContainerInfo, wanted: &[HostPort]) -> Result<ContainerInfo, EngineError> {
        let _turn = self.choosing_ports.lock();
        let is_taken = |port: &HostPort| {
            let same =
                |other: &HostPort| (other.published, &other.protocol) == (port.published, &port.protocol);
            self.table.all().iter().any(|other| other.info.id != info.id && other.info.ports.iter().any(same))
        };
        let info = ContainerInfo { ports: chosen(wanted, is_taken)?, ..info };
        self.table.replace(info.clone());
        Ok(info)
    }

    /// Removes what the previous run left, if it was not cleaned up yet.
    async fn forget_run(&self, id: &str) -> Result<(), EngineError> {
        let name = id.to_owned();
        ignore_missing(self.keeper.call(move |client| client.delete(&name, true)).await)?;
        self.links.detach(id).await
    }

    async fn take_connections(
        &self,
        container: &Container,
        standalone: &StandaloneRecord,
        attachments: &dyn Attachments,
    ) -> Result<Connections, EngineError> {
        let places = standalone.network.places();
        let mut own = Vec::new();
        let mut connected = Connections { networks: Vec::new(), attachment: None, _noting: None };
        let taken = self.take_places(&places, &mut own, container, attachments);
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
    async fn take_places(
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

    /// Undoes what a failed start has done.
    async fn bring_down(
        self: &Arc<Self>,
        container: &Container,
        before: ContainerState,
        error: &EngineError,
    ) {
        let id = &container.info.id;
        if let Err(error) = self.forget_run(id).await {
            tracing::warn!(container = id, %error, "cannot clean up after a failed start; the next start tries again");
        }
        let state = match error {
            EngineError::Start { reason, exit_code } => ContainerState {
                phase: Phase::Exited,
                finished_ns: self.env.now().as_nanos(),
                exit_code: Some(*exit_code),
                error: reason.clone(),
                ..ContainerState::default()
            },
            other => ContainerState { error: other.to_string(), ..before },
        };
        self.release(id, state).await;
    }

    /// Releases the addresses of a standalone container that no longer runs, records its end, and removes the
    /// container if it has `auto_remove`. Its network and its entry at the keeper are gone already.
    pub(crate) async fn release(self: &Arc<Self>, id: &str, state: ContainerState) {
        let Some(container) = self.table.get(id) else { return };
        let Some(standalone) = &container.info.standalone else { return };
        self.networks.local.release(&container.info.networks);
        let (auto_remove, attached) = (standalone.auto_remove, standalone.attachments().next().is_some());
        let ended = (state.phase == Phase::Exited).then(|| state.clone());
        let standalone = StandaloneRecord {
            attachment: None,
            joined: Vec::new(),
            started: ended.is_some(),
            ..*standalone.clone()
        };
        let info = ContainerInfo {
            networks: Vec::new(),
            ports: Vec::new(),
            standalone: Some(Box::new(standalone)),
            ..container.info.clone()
        };
        if auto_remove {
            self.table.replace(info);
        } else if let Err(error) = self.note_run(info, ended).await {
            tracing::warn!(container = id, %error, "cannot record how a container ended");
        }
        container.state.set(state);
        if let Some(container) = self.table.get(id) {
            self.restarts.offer(&container);
        }
        if attached {
            self.attachments_changed();
        }
        if auto_remove && let Err(error) = self.discard(id).await {
            tracing::warn!(container = id, %error, "cannot remove a container that has ended");
        }
    }
}
