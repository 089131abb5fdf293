//! Starts a standalone container: from its record to a running process.

use std::sync::Arc;

use super::addresses::AllocatedAddresses;
use super::attachments::Attachments;
use super::create::StandaloneContainers;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::restart_policy::Restarts;
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::{ContainerState, Phase};
use crate::error::EngineError;
use crate::host::disk_space::check_room;
use crate::networks::connection::HostPort;
use crate::networks::ports::chosen;

impl StandaloneContainers {
    /// Starts a standalone container after connecting it to its networks; returns false if it already ran.
    ///
    /// # Errors
    /// When there is no such container, it gets no address on a network, a port is taken, or its command
    /// cannot be run. The container is then as before, or has ended.
    pub async fn start(
        self: &Arc<Self>,
        reference: &str,
        attachments: &dyn Attachments,
    ) -> Result<bool, EngineError> {
        self.start_once(reference, attachments, false).await
    }

    /// The same. `again` tells that its restart policy starts it, not a user.
    pub(crate) async fn start_once(
        self: &Arc<Self>,
        reference: &str,
        attachments: &dyn Attachments,
        again: bool,
    ) -> Result<bool, EngineError> {
        let found = self.store.find_standalone(reference, "start")?;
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
        let Err(error) = self.try_start(&container, attachments, again).await else { return Ok(true) };
        if !again {
            // The user has seen the error.
            self.store.record_stopped(&container).await;
        }
        self.undo_start(&container, before, &error).await;
        Err(error)
    }

    async fn try_start(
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
        let early = self.launcher.begin_network(&container.info, &launch);
        if standalone.started || !container.info.networks.is_empty() {
            self.cleanup.forget_run(&container.info.id).await?;
        }
        let AllocatedAddresses { networks, attachment, _noting } =
            self.connections.allocate(container, &standalone, attachments).await?;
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
        self.store.record_run(info, None).await?;
        drop(_noting);
        let container = self.table.find(&container.info.id)?;
        container.state.set(ContainerState { phase: Phase::Created, ..ContainerState::default() });
        self.launcher.launch(&container, launch, early).await.map_err(EngineError::of_start)?;
        self.processes.start(&container).await.map_err(EngineError::of_start)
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

    /// Undoes what a failed start has done.
    async fn undo_start(
        self: &Arc<Self>,
        container: &Container,
        before: ContainerState,
        error: &EngineError,
    ) {
        let id = &container.info.id;
        if let Err(error) = self.cleanup.forget_run(id).await {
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
        self.cleanup.release(id, state).await;
    }
}
