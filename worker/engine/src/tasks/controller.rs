//! Drives the container of one task: create, start, watch, stop and remove it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use skep_executor::{Controller, ControllerError};
use skep_image::Image;
use skep_macros::boxed_async;

use skep_keeper::protocol::LEASE_EXPIRED;
use skep_model::{
    AdoptedTask, ContainerSpec, ContainerStatus, NamedNetwork, Neighbours, NetworkMode, TaskAssignment,
    TaskError, TaskMessage, limits,
};
use skep_runtime::Latest;

use super::compose_labels::add_compose_labels;
use super::connections::connections;
use super::errors::{reason, rejected, start_error, temporary, volume_rejected};
use super::listening::OpenPorts;
use super::project_files::ProjectFileCopies;
use super::startup::{HOOKS_DONE, NOT_READY};
use super::task_spec;
use crate::containers::Containers;
use crate::containers::creation::{ContainerRequest, PreparedContainer, with_image_volumes};
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::host_settings::Launch;
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::secrets::{ContentError, ContentFile};
use crate::containers::store::id::container_id;
use crate::engine::Engine;
use crate::error::EngineError;
use crate::host::disk_space::check_room;
use crate::host::facts::read_host_facts;
use crate::images::ImageRequest;
use crate::networks::HostPort;
use crate::networks::ports::chosen;
use crate::volume_data::{CopySources, ReusedVolumes, check_anonymous_volumes};

/// Drives the container of a task.
#[derive(Debug)]
pub(crate) struct ContainerController {
    pub(super) engine: Arc<Engine>,
    pub(super) containers: Arc<Containers>,
    pub(super) assignment: TaskAssignment,
    pub(super) id: String,
    /// What the task is doing or waiting for, for users to see.
    pub(super) progress: Latest<TaskMessage>,
    pub(super) open_ports: Latest<OpenPorts>,
    /// See [`ContainerStatus::fills_new_data`].
    pub(super) fills_new_data: AtomicBool,
    /// What it had printed last when it was reported as overdue.
    pub(super) last_lines: Latest<Vec<String>>,
    /// The names of the routes for which the old version has answered without a server error, once it has been asked.
    pub(super) working_routes: Latest<Option<Vec<String>>>,
    /// Set if the container is made only at its start, because its volumes or files depend on what its predecessor writes last.
    is_put_off: AtomicBool,
    /// Whether the load balancer leaves the task out.
    has_ended: AtomicBool,
}

impl ContainerController {
    pub(crate) fn new(engine: Arc<Engine>, assignment: TaskAssignment) -> Self {
        let id = container_id(assignment.id);
        Self {
            containers: Arc::clone(&engine.containers),
            engine,
            assignment,
            id,
            progress: Latest::new(TaskMessage::None),
            open_ports: Latest::new(OpenPorts::default()),
            fills_new_data: AtomicBool::new(false),
            last_lines: Latest::new(Vec::new()),
            working_routes: Latest::new(None),
            is_put_off: AtomicBool::new(false),
            has_ended: AtomicBool::new(false),
        }
    }

    fn container(&self) -> Option<Arc<Container>> {
        self.containers.table.get(&self.id)
    }

    /// The container, once it is made.
    fn made(&self) -> Option<Arc<Container>> {
        self.container().filter(|container| container.state.get().phase > Phase::Making)
    }

    async fn image(&self) -> Result<Image, ControllerError> {
        let container = &self.assignment.spec.task.container;
        let needed = ImageRequest {
            for_release: true,
            image: &container.image,
            policy: container.pull,
            login: &self.assignment.registry_login,
        };
        let found = self.engine.images.obtain(needed, &self.progress).await;
        found.map_err(|error| match error {
            // Another node may have the image, or reach the registry.
            EngineError::Image(_) | EngineError::Pull { .. } => ControllerError::Rejected(reason(&error)),
            other => temporary(other),
        })
    }

    fn network_owner(&self) -> Option<Arc<Container>> {
        self.containers.table.get(&container_id(self.assignment.network_of?))
    }

    /// Waits for the container whose network namespace this one is to share, if any. If that has ended, managers are
    /// about to replace this task.
    async fn until_network_owner_runs(&self) -> Result<(), ControllerError> {
        if self.assignment.network_of.is_none() {
            return Ok(());
        }
        if let Some(owner) = self.network_owner()
            && owner.state.wait_for(|state| state.phase >= Phase::Running).await.phase == Phase::Running
        {
            return Ok(());
        }
        let service = self.assignment.spec.task.network_of.clone();
        Err(ControllerError::Temporary(TaskError::SharedNetworkStopped { service }))
    }

    fn in_slot(&self) -> AdoptedTask {
        let task = &self.assignment;
        let (service, slot) = match task.data.lent_by.as_str() {
            "" => (task.spec.name.clone(), task.slot),
            lender => (lender.to_owned(), 1),
        };
        AdoptedTask { task: task.id, service, slot, data: task.data.clone() }
    }

    /// Gets what the container needs, and makes it unless it exists.
    async fn provide(&self, may_put_off: bool) -> Result<(), ControllerError> {
        if self.made().is_some() {
            return Ok(());
        }
        let mut image = self.image().await?;
        let copies = ProjectFileCopies::obtain(&self.engine.images, &self.assignment, &self.progress);
        let copies = Box::pin(copies).await.map_err(temporary)?;
        image.config.volumes.retain(|path| !copies.cover(path));
        self.until_network_owner_runs().await?;
        self.engine.volume_data().check_task(&self.assignment.data).await.map_err(volume_rejected)?;
        let _turn = self
            .containers
            .processes
            .start_permits
            .acquire()
            .await
            .map_err(|_| temporary(EngineError::Stopped))?;
        // Another node may have room.
        check_room(&self.engine.data_root).map_err(|error| ControllerError::Rejected(reason(&error)))?;
        Box::pin(self.make(&image, copies, may_put_off)).await
    }

    /// Creates the container and its process, which waits to be started.
    async fn make(
        &self,
        image: &Image,
        copies: ProjectFileCopies,
        may_put_off: bool,
    ) -> Result<(), ControllerError> {
        let (spec, files) = self.on_node()?;
        let spec = with_image_volumes(copies.add_volumes(spec), &image.config);
        let mut spec = spec.map_err(|error| rejected(error.into()))?;
        check_anonymous_volumes(&self.assignment.data, &spec).map_err(volume_rejected)?;
        let (data, writable) = (self.engine.volume_data(), copies.writable.clone());
        let reused = data.reused(self.in_slot(), &spec, image.id.to_string(), writable.clone());
        let reused = reused.await.map_err(temporary)?;
        reused.mount_in(&mut spec);
        let described = self.describe(spec, image).await.map_err(rejected)?;
        let PreparedContainer { mut info, launch, spec } = copies.mount_in(described, &self.containers);
        if (reused.may_change || data.restarted_container(&self.in_slot()).is_some()) && may_put_off {
            self.is_put_off.store(true, Ordering::Relaxed);
            return Ok(());
        }
        info.mounts.iter_mut().for_each(|mount| mount.anonymous |= reused.names.contains_key(&mount.target));
        // An earlier attempt may have left parts of the container.
        if self.container().is_some() {
            self.containers.cleanup.destroy(&self.id, true).await.map_err(temporary)?;
        }
        let container = self.containers.table.insert(self.connected(info)?, ContainerState::default());
        if let Err(error) = self.create(&container, (spec, launch), files, writable).await {
            if let Err(error) = self.containers.cleanup.destroy(&self.id, true).await {
                tracing::warn!(container = self.id, %error, "cannot remove a container that could not be created");
            }
            return Err(rejected(error));
        }
        // It may have been killed already.
        container.state.update(|state| state.phase = state.phase.max(Phase::Created));
        self.containers.store.announce("create", &container);
        Ok(())
    }

    /// Describes the container as it was made: with the image and the volumes that it has, whichever a new one would get.
    async fn describe_again(
        &self,
        container: &Container,
        spec: ContainerSpec,
    ) -> Result<Launch, EngineError> {
        let mut image = self.engine.images.find(&container.info.image_id).await?;
        let copies = ProjectFileCopies::obtain(&self.engine.images, &self.assignment, &self.progress);
        let copies = Box::pin(copies).await?;
        image.config.volumes.retain(|path| !copies.cover(path));
        let mut spec = with_image_volumes(copies.add_volumes(spec), &image.config)?;
        ReusedVolumes::of(&container.info).mount_in(&mut spec);
        Ok(copies.mount_in(self.describe(spec, &image).await?, &self.containers).launch)
    }

    /// Tells this node's balancer and proxy at once. Managers may take a moment, or be gone.
    async fn set_ended(&self, has_ended: bool) {
        if !self.assignment.networks.is_empty()
            && self.has_ended.swap(has_ended, Ordering::Relaxed) != has_ended
            && let Err(error) = self.engine.host_network().set_ended(self.assignment.id, has_ended).await
        {
            tracing::warn!(container = self.id, %error, "cannot tell the load balancer whether the task runs");
        }
    }

    /// The container's spec on this node, and the files of its secrets and configs.
    fn on_node(&self) -> Result<(ContainerSpec, Vec<ContentFile>), ControllerError> {
        let (task, facts) = (&self.assignment, read_host_facts());
        let invalid = |detail| ControllerError::Rejected(TaskError::Node { detail });
        let mut spec = task_spec::on_node(task, &facts).map_err(|error| invalid(error.to_string()))?;
        task_spec::check_hostname(&spec.hostname).map_err(invalid)?;
        let files = self.containers.contents.files(&spec, &task_spec::template_of(task, &facts));
        let files = files.map_err(|error| match error {
            ContentError::Missing { .. } => {
                ControllerError::Temporary(TaskError::Node { detail: error.to_string() })
            }
            _ => invalid(error.to_string()),
        })?;
        // The shared /etc/hosts has only the owner's name.
        if let Some(owner) = self.network_owner().filter(|_| spec.hostname.is_empty()) {
            spec.hostname.clone_from(&owner.info.hostname);
        }
        if spec.hostname.is_empty() {
            spec.hostname = task.spec.slot_hostname(task.slot).unwrap_or_default();
        }
        spec.environment.insert(0, format!("SKEP_TASK={}.{}", task.spec.name, task.slot));
        spec.labels = task.container_labels();
        add_compose_labels(&mut spec.labels, &task.spec, task.slot);
        Ok((spec, files))
    }

    async fn describe(&self, spec: ContainerSpec, image: &Image) -> Result<PreparedContainer, EngineError> {
        let (task, layers) = (&self.assignment.spec.task, self.engine.images.layers(image).await?);
        self.containers.factory.describe(ContainerRequest {
            id: self.id.clone(),
            name: self.assignment.container_name(),
            spec,
            resources: &task.resources,
            log: &task.log_driver.clone().unwrap_or_default(),
            neighbours: &Neighbours::default(),
            on_host_network: task.network_mode == NetworkMode::Host,
            image,
            layers,
        })
    }

    /// Adds the task's addresses and ports to a record.
    fn connected(&self, info: ContainerInfo) -> Result<ContainerInfo, ControllerError> {
        let task = &self.assignment;
        let mut networks = connections(task, &self.engine.networks.swarm())?;
        let wanted: Vec<_> = task.spec.endpoint.host_ports().map(HostPort::from).collect();
        let ports = chosen(&wanted, |_| false).map_err(|taken| rejected(taken.into()))?;
        let egress = task.egress && task.spec.task.network_mode == NetworkMode::Swarm;
        // Managers give no address to a task that only reaches the outside, if theirs are scarce.
        if egress && networks.is_empty() {
            let bridge = NamedNetwork { network: limits::LOCAL_NAME.into(), ..NamedNetwork::default() };
            networks.extend(self.engine.networks.local.connect(&bridge).map_err(rejected)?);
        }
        let network_of = task.network_of.map(container_id);
        let leased = task.spec.is_leased();
        Ok(ContainerInfo {
            task: Some(task.id.to_string()),
            quota: task.quota.as_deref().map(Into::into),
            leased,
            host_id: self.engine.host_id,
            networks,
            network_of,
            egress,
            ports,
            ..info
        })
    }

    /// See [`skep_model::TaskData::restarts`]. A container that still runs keeps its files.
    async fn take_over_files(&self, info: &ContainerInfo) -> Result<(), EngineError> {
        let last = self.engine.volume_data().restarted_container(&self.in_slot());
        let Some(last) = last.filter(|last| last.is_spent() && last.info.image_id == info.image_id) else {
            return Ok(());
        };
        self.containers.cleanup.after_exit(&last).await;
        let directories = &self.containers.directories;
        directories.of(&self.id).exchange_writable_layer(&directories.of(&last.info.id))
    }

    /// Creates the container's files, its secrets and configs, and its process.
    async fn create(
        &self,
        container: &Arc<Container>,
        (spec, launch): (ContainerSpec, Launch),
        files: Vec<ContentFile>,
        writable_copies: CopySources,
    ) -> Result<(), EngineError> {
        let early = self.containers.launcher.begin_network(&container.info, &launch);
        self.containers.factory.create(container.info.clone(), spec).await?;
        self.take_over_files(&container.info).await?;
        self.containers.files.create_directories(container, &self.assignment.data.new_directories).await?;
        self.engine.volume_data().update_copies(&container.info, writable_copies).await?;
        let launch = self.engine.with_contents(&self.id, launch, files).await?;
        self.containers.launcher.launch(container, launch, early).await
    }
}

#[boxed_async]
impl Controller for ContainerController {
    async fn prepare(&self) -> Result<(), ControllerError> {
        let (provided, ()) = tokio::join!(self.provide(true), Box::pin(self.ask_old_version()));
        provided
    }

    async fn progress(&self, seen: u64) -> (u64, TaskMessage) {
        self.progress.changed(seen).await
    }

    async fn start(&self) -> Result<(), ControllerError> {
        // An earlier daemon may have put it off.
        if self.is_put_off.load(Ordering::Relaxed) || !self.assignment.data.restarts.is_empty() {
            self.provide(false).await?;
        }
        let Some(container) = self.made() else {
            return Err(ControllerError::Rejected(TaskError::ContainerGone));
        };
        // One that runs or has ended is not started again.
        if container.state.get().phase <= Phase::Created {
            let data = self.engine.volume_data();
            // A volume may have been replaced before the container held it.
            data.check_task(&self.assignment.data).await.map_err(volume_rejected)?;
            data.adopt(&self.in_slot()).await.map_err(temporary)?;
            self.note_existing_data(&container).await;
            if self.assignment.expected_ports.must_listen {
                self.containers.directories.of(&self.id).mark(NOT_READY).map_err(temporary)?;
            }
            self.containers.processes.start(&container).await.map_err(|error| {
                let state = container.state.get();
                start_error(error, (state.phase == Phase::Exited).then_some(state.exit_code))
            })?;
        }
        self.run_hooks(&container).await?;
        if container.info.programs.health.is_some() {
            Box::pin(self.until_healthy(&container)).await?;
        }
        Box::pin(self.until_serving(&container)).await?;
        self.fills_new_data.store(false, Ordering::Relaxed);
        self.last_lines.set(Vec::new());
        self.set_ended(container.state.get().phase == Phase::Exited).await;
        Ok(())
    }

    async fn wait(&self) -> Result<ContainerStatus, ControllerError> {
        let container = self.made().ok_or(ControllerError::Temporary(TaskError::ContainerGone))?;
        let late_ports = async {
            if let Some(watch) = self.port_watch(&container) {
                // An error was logged at the start, or means that the process has ended.
                drop(Box::pin(watch.follow()).await);
            }
            std::future::pending().await
        };
        let oom_kills = async {
            let mut reported = None;
            loop {
                reported = container
                    .state
                    .wait_for(move |state| state.oom_killed && state.oom_kills > reported)
                    .await
                    .oom_kills;
                self.progress.set(TaskMessage::ProcessesKilled { count: reported.unwrap_or_default() });
            }
        };
        let end = tokio::select! {
            biased;
            state = container.state.wait_for(|state| state.phase == Phase::Exited) => match state.error == LEASE_EXPIRED {
                true => Err(ControllerError::Failed { exit_code: state.exit_code, reason: TaskError::LeaseExpired }),
                false => Ok(self.engine.task_status(&container)),
            },
            () = self.until_replaceable(&container), if self.assignment.spec.stops_unhealthy_tasks() => Err(self.stop_unhealthy(&container).await?),
            never = late_ports => never,
            never = oom_kills => never,
            never = self.report_availability(&container) => match never {},
            never = Box::pin(self.note_serving(&container)) => match never {},
        };
        self.set_ended(true).await;
        self.engine.volume_data().look_at_ended(&container.info).await;
        let fills_new_data = self.has_failed_first_import(&container).await;
        end.map(|status| ContainerStatus { fills_new_data, ..status })
    }

    async fn prepare_again(&self) -> Result<(), ControllerError> {
        let container = self.made().ok_or(ControllerError::Rejected(TaskError::ContainerGone))?;
        self.engine.check_relaunch(&container).map_err(temporary)?;
        let (spec, files) = self.on_node()?;
        let launch = self.describe_again(&container, spec).await.map_err(temporary)?;
        self.until_network_owner_runs().await?;
        self.engine.volume_data().check_task(&self.assignment.data).await.map_err(volume_rejected)?;
        self.containers.directories.of(&self.id).unmark(HOOKS_DONE).map_err(temporary)?;
        Box::pin(self.engine.relaunch(&container, launch, files, self.assignment.spec.conventions()))
            .await
            .map_err(temporary)
    }

    async fn shutdown(&self) -> Result<(), ControllerError> {
        let Some(container) = self.container() else { return Ok(()) };
        let grace = Duration::from_millis(container.info.stop_grace_ms);
        let stopped = match container.state.get().phase {
            Phase::Making => self.containers.cleanup.destroy(&self.id, true).await,
            _ => {
                self.containers.processes.until_sharers_have_stopped(&self.id).await;
                let stopped = self.containers.processes.stop(&container, grace).await;
                self.engine.volume_data().look_at_ended(&container.info).await;
                stopped
            }
        };
        stopped.map_err(temporary)
    }

    async fn remove(&self) -> Result<(), ControllerError> {
        self.containers.cleanup.destroy(&self.id, true).await.map_err(temporary)
    }

    async fn status(&self) -> Option<ContainerStatus> {
        let OpenPorts { all, http } = self.open_ports.get();
        let open_ports = all.into_iter().collect();
        Some(ContainerStatus {
            http_port: http.unwrap_or(0),
            open_ports,
            fills_new_data: self.fills_new_data.load(Ordering::Relaxed),
            log_tail: self.last_lines.get(),
            ..self.engine.task_status(&*self.made()?)
        })
    }

    fn is_running(&self) -> bool {
        self.container().is_some_and(|container| container.state.get().phase == Phase::Running)
    }

    async fn log_tail(&self) -> Vec<String> {
        let Some(container) = self.made() else { return Vec::new() };
        self.containers.logs.note_failure(&container, &self.assignment.spec.task).await
    }
}
