//! Drives the container of one task: create, start, watch, stop and remove it.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use skep_executor::{Controller, ControllerError};
use skep_image::Image;
use skep_keeper::FailureKind;
use skep_keeper::config::Mount as KeeperMount;
use skep_model::{ContainerSpec, ContainerStatus, LogFiles, NamedNetwork, TaskAssignment, limits};
use skep_network::{NetworkError, namespace_of};
use skep_runtime::Latest;

use crate::container::Container;

use crate::container_state::{ContainerState, Phase};
use crate::contents::{ContentError, ContentFile};
use crate::directory::{Durability, StoredContainer};
use crate::engine::{Engine, ignore_missing};
use crate::error::EngineError;
use crate::executor::temporary;
use crate::find_image::ImageRequest;
use crate::forwarding::ForwardTarget;
use crate::health::HealthStatus;
use crate::host_facts::read_host_facts;
use crate::image_volumes::with_image_volumes;
use crate::ports::host_ports;
use crate::process::signal_number;
use crate::recipe::RequestedContainer;
use crate::{isolation, listening, network_connections, recipe, task_spec};

/// Marks a container whose post-start hooks have all run.
const HOOKS_DONE: &str = "hooked";

/// Drives the container of a task.
#[derive(Debug)]
pub(crate) struct ContainerController {
    engine: Arc<Engine>,
    assignment: TaskAssignment,
    id: String,
    /// Progress of the preparation, for users to see.
    progress: Latest<String>,
}

impl ContainerController {
    pub(crate) fn new(engine: Arc<Engine>, assignment: TaskAssignment) -> Self {
        let id = recipe::container_id(assignment.id);
        Self { engine, assignment, id, progress: Latest::new(String::new()) }
    }

    fn container(&self) -> Option<Arc<Container>> {
        self.engine.registry.get(&self.id)
    }

    /// The container, once it is made.
    fn made(&self) -> Option<Arc<Container>> {
        self.container().filter(|container| container.state.get().phase > Phase::Making)
    }

    async fn image(&self) -> Result<Image, ControllerError> {
        let container = &self.assignment.spec.task.container;
        let needed = ImageRequest {
            image: &container.image,
            policy: container.pull,
            login: &self.assignment.registry_login,
        };
        let found = self.engine.obtain(needed, &self.progress).await;
        found.map_err(|error| match error {
            // Another node may have the image, or reach the registry.
            EngineError::Image(_) | EngineError::Pull { .. } => ControllerError::Rejected(error.to_string()),
            other => temporary(other),
        })
    }

    /// Creates the container and its process, which waits to be started.
    async fn make(&self, image: &Image) -> Result<Arc<Container>, ControllerError> {
        let networks = network_connections::of_task(&self.assignment, &self.engine.networks())?;
        let ports = host_ports(&self.assignment.spec.endpoint)
            .map_err(|taken| ControllerError::Rejected(taken.to_string()))?;
        let facts = read_host_facts();
        let spec = task_spec::on_node(&self.assignment, &facts)
            .map_err(|error| ControllerError::Rejected(error.to_string()))?;
        let spec = with_image_volumes(spec, &image.config)
            .map_err(|error| ControllerError::Rejected(error.to_string()))?;
        let files = self.engine.contents.files(&spec, &task_spec::template_of(&self.assignment, &facts));
        let files = files.map_err(|error| match error {
            ContentError::Missing { .. } => ControllerError::Temporary(error.to_string()),
            _ => ControllerError::Rejected(error.to_string()),
        })?;
        let requested = self.requested(&spec)?;
        let now = self.engine.env.now().as_nanos();
        let mut info = recipe::container_info(&self.assignment, requested, image, networks, ports, now);
        if let Some(driver) = &self.assignment.spec.task.log_driver {
            let target = ForwardTarget::of(driver, &info);
            info.forward =
                target.map_err(|reason| ControllerError::Rejected(format!("log options: {reason}")))?;
        }
        signal_number(&info.stop_signal).ok_or_else(|| {
            ControllerError::Rejected(format!(
                "'{}' is not a signal that this machine knows",
                info.stop_signal
            ))
        })?;
        if info.command.is_empty() {
            return Err(ControllerError::Rejected(format!(
                "no command specified: neither the service nor the image {} says what to run",
                info.image
            )));
        }
        // Managers give no address to a task that only reaches the outside, if theirs are scarce.
        if info.egress && info.networks.is_empty() {
            let bridge = NamedNetwork { network: limits::LOCAL_NAME.into(), ..NamedNetwork::default() };
            info.networks.extend(self.engine.local_networks.connect(&bridge).map_err(rejected)?);
        }
        // An earlier attempt may have failed after it had taken an address.
        if let Some(earlier) = self.engine.registry.get(&self.id) {
            self.engine.local_networks.release(&earlier.info.networks);
        }
        let container = self.engine.registry.insert(info, ContainerState::default());
        let pid = match self.create(&container, &spec, image, files).await {
            Ok(pid) => pid,
            Err(error) => {
                self.engine.registry.remove(&self.id);
                self.engine.local_networks.release(&container.info.networks);
                self.engine.leave_volumes(&container.info, true).await.map_err(temporary)?;
                return Err(rejected(error));
            }
        };
        if !container.info.on_host_network() {
            self.attach(&container, pid).await?;
        }
        container.state.update(|state| {
            // It may have been killed already.
            if state.phase < Phase::Created {
                state.phase = Phase::Created;
                state.pid = u32::try_from(pid).ok();
            }
        });
        self.engine.announce("create", &container);
        Ok(container)
    }

    /// Gives the container its network.
    async fn attach(&self, container: &Container, pid: i32) -> Result<(), ControllerError> {
        self.engine.settle_ports(&container.info.ports).await;
        let attachment =
            namespace_of(pid).map(|namespace| network_connections::attachment(&container.info, namespace));
        self.engine.network.attach(attachment.map_err(temporary)?).await.map_err(|error| match error {
            // The port may be free on another node.
            NetworkError::Port(taken) => ControllerError::Rejected(taken.to_string()),
            other => temporary(other),
        })?;
        Ok(())
    }

    fn requested<'a>(&'a self, spec: &'a ContainerSpec) -> Result<RequestedContainer<'a>, ControllerError> {
        task_spec::check_hostname(&spec.hostname).map_err(ControllerError::Rejected)?;
        let task = &self.assignment.spec.task;
        let log = task.log_driver.as_ref().map_or(Ok(LogFiles::default()), LogFiles::of);
        Ok(RequestedContainer {
            container: spec,
            resources: &task.resources,
            log: log.map_err(|error| ControllerError::Rejected(error.to_string()))?,
            volumes: self.engine.volumes.root(),
        })
    }

    /// Creates the container: its volumes, secrets and configs, directory, and its process at the keeper.
    async fn create(
        &self,
        container: &Arc<Container>,
        spec: &ContainerSpec,
        image: &Image,
        files: Vec<ContentFile>,
    ) -> Result<i32, EngineError> {
        let (engine, container, image) = (Arc::clone(&self.engine), Arc::clone(container), image.clone());
        let (controller, spec) = (Self::new(Arc::clone(&engine), self.assignment.clone()), spec.clone());
        let created = tokio::task::spawn_blocking(move || {
            let info = &container.info;
            let directory = engine.directories.of(&info.id);
            // If the image was pruned a moment ago, the next attempt gets it again.
            engine.images.confirm(&info.image_id, &info.image)?;
            // An earlier attempt may have left parts of the container.
            let deleted = engine.keeper.blocking(|client| client.delete(&info.id, true));
            ignore_missing(deleted.map_err(EngineError::from))?;
            directory.remove()?;
            directory.create_for(info, &recipe::etc_files(info, &engine.search))?;
            let spec = engine.with_api_socket(spec)?;
            engine.ready_volumes(&info.id, &spec)?;
            let layers = engine.images.layers(&image);
            let requested = controller.requested(&spec)?;
            let mut config =
                recipe::configuration(requested, info, layers, &directory, &engine.cgroup_parent);
            isolation::apply(&mut config, &spec, controller.assignment.spec.task.network_mode)?;
            let contents = engine.contents.write(&info.id, &files)?;
            config.mounts.extend(contents.into_iter().map(KeeperMount::Bind));
            directory.write(&StoredContainer { info: info.clone(), ended: None }, Durability::New)?;
            let made = engine.create_at_keeper(info, config, None);
            if made.is_err() {
                engine.contents.remove(&info.id)?;
                directory.remove()?;
            }
            Ok(made?)
        });
        created.await.map_err(|_| EngineError::Stopped)?
    }

    /// Waits until the published ports accept connections, while the container runs.
    async fn until_serving(&self, container: &Container) {
        let ports = listening::ports(&self.assignment.spec.endpoint);
        let state = container.state.get();
        let pid = state.pid.and_then(|pid| i32::try_from(pid).ok());
        let (Some(pid), false) = (pid, ports.is_empty()) else { return };
        let runs = Duration::from_nanos(self.engine.env.now().as_nanos().saturating_sub(state.started_ns));
        tokio::select! {
            biased;
            _ = container.state.wait_for(|state| state.phase == Phase::Exited) => {}
            () = listening::until_listening(&self.engine.env, &self.id, pid, runs, &ports) => {}
        }
    }
}

impl ContainerController {
    /// Runs the post-start hooks, once per container, even if a previous daemon started it. If the container
    /// ends meanwhile, this is not an error.
    async fn run_hooks(&self, container: &Container) -> Result<(), ControllerError> {
        let directory = self.engine.directories.of(&self.id);
        if container.info.programs.post_start.is_empty() || directory.is_marked(HOOKS_DONE) {
            return Ok(());
        }
        for hook in &container.info.programs.post_start {
            let ran = tokio::select! {
                biased;
                _ = container.state.wait_for(|state| state.phase == Phase::Exited) => return Ok(()),
                ran = self.engine.run_hook(container, hook) => ran,
            };
            if let Err(reason) = ran {
                return Err(self
                    .stop_failed(container, &format!("post-start hook failed: {reason}"))
                    .await?);
            }
        }
        directory.mark(HOOKS_DONE).map_err(temporary)
    }

    /// Waits for the first conclusive health check, while the container runs.
    async fn until_healthy(&self, container: &Container) -> Result<(), ControllerError> {
        let decided = container
            .health
            .wait_for(|health| health.as_ref().is_some_and(|health| health.status != HealthStatus::Starting));
        tokio::select! {
            biased;
            _ = container.state.wait_for(|state| state.phase == Phase::Exited) => Ok(()),
            decided = decided => match decided.map(|health| health.status) {
                Some(HealthStatus::Unhealthy) => Err(self.stop_unhealthy(container).await?),
                _ => Ok(()),
            },
        }
    }

    /// Stops a container whose health checks fail, and returns the task's error.
    async fn stop_unhealthy(&self, container: &Container) -> Result<ControllerError, ControllerError> {
        let reason = container.health.get().unwrap_or_default().reason();
        self.stop_failed(container, &format!("dockerexec: unhealthy container: {reason}")).await
    }

    /// Stops a container after a failure, and returns the task's error in Docker's words.
    async fn stop_failed(
        &self,
        container: &Container,
        reason: &str,
    ) -> Result<ControllerError, ControllerError> {
        let grace = Duration::from_millis(container.info.stop_grace_ms);
        self.engine.end_process(container, grace).await.map_err(temporary)?;
        let exit_code = container.state.get().exit_code;
        let reason = match exit_code.unwrap_or_default() {
            0 => format!("task: {reason}"),
            code => format!("task: non-zero exit ({code}): {reason}"),
        };
        Ok(ControllerError::Failed { exit_code, reason })
    }
}

#[async_trait]
impl Controller for ContainerController {
    async fn prepare(&self) -> Result<(), ControllerError> {
        if self.made().is_some() {
            return Ok(());
        }
        let image = self.image().await?;
        let _turn = self.engine.making.acquire().await.map_err(|_| temporary(EngineError::Stopped))?;
        // Another node may have room.
        self.engine.check_room().map_err(|error| ControllerError::Rejected(error.to_string()))?;
        self.make(&image).await.map(drop)
    }

    async fn progress(&self, seen: u64) -> (u64, String) {
        self.progress.changed(seen).await
    }

    async fn start(&self) -> Result<(), ControllerError> {
        let Some(container) = self.made() else {
            return Err(ControllerError::Rejected("the container is gone".into()));
        };
        // One that runs or has ended is not started again.
        if container.state.get().phase <= Phase::Created {
            self.engine.run_process(&container).await.map_err(|error| start_error(error, &container))?;
        }
        self.run_hooks(&container).await?;
        match container.info.programs.health {
            Some(_) => self.until_healthy(&container).await,
            None => {
                self.until_serving(&container).await;
                Ok(())
            }
        }
    }

    async fn wait(&self) -> Result<ContainerStatus, ControllerError> {
        let container =
            self.made().ok_or_else(|| ControllerError::Temporary("the container is gone".into()))?;
        let unhealthy = container.health.wait_for(|health| {
            health.as_ref().is_some_and(|health| health.status == HealthStatus::Unhealthy)
        });
        tokio::select! {
            biased;
            _ = container.state.wait_for(|state| state.phase == Phase::Exited) => Ok(container.status()),
            _ = unhealthy => Err(self.stop_unhealthy(&container).await?),
        }
    }

    async fn shutdown(&self) -> Result<(), ControllerError> {
        let Some(container) = self.container() else { return Ok(()) };
        let grace = Duration::from_millis(container.info.stop_grace_ms);
        let stopped = match container.state.get().phase {
            Phase::Making => self.engine.destroy(&self.id, true).await,
            _ => self.engine.end_process(&container, grace).await,
        };
        stopped.map_err(temporary)
    }

    async fn remove(&self) -> Result<(), ControllerError> {
        self.engine.destroy(&self.id, true).await.map_err(temporary)
    }

    async fn status(&self) -> Option<ContainerStatus> {
        self.made().map(|container| container.status())
    }

    async fn log_tail(&self) -> Vec<String> {
        let Some(container) = self.made() else { return Vec::new() };
        self.engine.log_tail(&container).await.unwrap_or_else(|error| {
            tracing::debug!(container = self.id, %error, "the last lines of its output cannot be read");
            Vec::new()
        })
    }
}

/// What the keeper refuses because of the task itself would be refused again, so the task is rejected.
fn rejected(error: EngineError) -> ControllerError {
    match error {
        EngineError::Keeper(skep_keeper::Error::Refused(failure)) => match failure.kind {
            FailureKind::System | FailureKind::AlreadyExists | FailureKind::WrongState => {
                ControllerError::Temporary(failure.message)
            }
            _ => ControllerError::Rejected(failure.message),
        },
        EngineError::Step(error) => error,
        EngineError::Invalid(_) | EngineError::Spec(_) | EngineError::State(_) => {
            ControllerError::Rejected(error.to_string())
        }
        other => temporary(other),
    }
}

fn start_error(error: EngineError, container: &Container) -> ControllerError {
    match error {
        EngineError::Keeper(skep_keeper::Error::Refused(failure)) => {
            ControllerError::Failed { exit_code: Some(failure.kind.exit_code()), reason: failure.message }
        }
        other if container.state.get().phase == Phase::Exited => {
            ControllerError::Failed { exit_code: container.state.get().exit_code, reason: other.to_string() }
        }
        other => temporary(other),
    }
}
