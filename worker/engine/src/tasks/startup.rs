//! Takes a task's container from the start of its process until it serves: hooks, the first health check, open ports.

use std::convert::Infallible;
use std::time::Duration;

use skep_executor::ControllerError;
use skep_model::limits::READY_TIME;
use skep_model::{Redactable, TaskError, TaskMessage};
use skep_runtime::Latest;

use super::controller::ContainerController;
use super::errors::temporary;
use super::listening::PortWatch;
use super::readiness::Readiness;
use crate::containers::model::container::Container;
use crate::containers::model::health::HealthStatus;
use crate::containers::model::state::Phase;
use crate::containers::open_ports::{has_open_port, sockets_of};
use crate::volumes::age::FileAge;

/// Marks a container whose post-start hooks have all run.
pub(super) const HOOKS_DONE: &str = "hooked";
/// Marks a container that clients could not reach yet. Only such a one is stopped because nothing listens.
pub(super) const NOT_READY: &str = "not-ready";

/// Marks a container that has served, so that a failure no longer leaves a first import half done.
const HAS_SERVED: &str = "served";
/// How long a program that opens no port may be importing: if its image exposes one, and otherwise.
const SERVER_IMPORT_MAX: Duration = Duration::from_secs(6 * 3600);
const OTHER_IMPORT_MAX: Duration = Duration::from_secs(60);
/// The shortest and the longest wait between two looks for that port.
const FIRST_PORT_CHECK: Duration = Duration::from_millis(20);
const LAST_PORT_CHECK: Duration = Duration::from_secs(1);

/// Marks a container whose mount at this position had data before its start.
pub(super) fn had_data(mount: usize) -> String {
    format!("had-data-{mount}")
}

impl ContainerController {
    /// None if the task has no ports to wait for, or no process.
    pub(super) fn port_watch(&self, container: &Container) -> Option<PortWatch<'_>> {
        let readiness = Readiness::of(&self.assignment, &container.info, &self.engine)?;
        let (env, state) = (&self.engine.env, container.state.get());
        let waited = Duration::from_nanos(env.now().as_nanos().saturating_sub(state.started_ns));
        let pid = i32::try_from(state.pid?).ok()?;
        Some(PortWatch { env, readiness, pid, waited, open: &self.open_ports, progress: &self.progress })
    }

    /// Waits until clients can reach the container and it answers them, while it runs.
    pub(super) async fn until_serving(&self, container: &Container) -> Result<(), ControllerError> {
        let awaited = Latest::new(TaskMessage::None);
        let Some(watch) = self.port_watch(container) else { return Ok(()) };
        let mut watch = PortWatch { progress: &awaited, ..watch };
        let directory = self.containers.directories.of(&self.id);
        let is_new = directory.is_marked(NOT_READY);
        if is_new {
            watch.waited = Duration::ZERO;
        } else {
            watch.readiness.expected.must_listen = false;
        }
        let ready = async {
            watch.until_ready().await;
            if is_new {
                Box::pin(self.until_answering(watch.readiness.address, &awaited)).await;
            }
        };
        tokio::select! {
            biased;
            _ = container.state.wait_for(|state| state.phase == Phase::Exited) => Ok(()),
            () = ready => directory.unmark(NOT_READY).map_err(temporary),
            awaited = self.until_given_up(container, &awaited) => {
                Err(self.stop_failed(container, |code| TaskError::NeverReady { code, awaited }).await?)
            }
        }
    }

    /// Reports what the container waits for. Returns that at its deadline, unless ending it cannot help.
    async fn until_given_up(&self, container: &Container, awaited: &Latest<TaskMessage>) -> String {
        let reporting = async {
            let mut seen = 1;
            loop {
                let (version, message) = awaited.changed(seen).await;
                self.progress.set(message);
                seen = version;
            }
        };
        // The image may have a start period too.
        let start_period =
            container.info.programs.health.as_ref().map(|plan| plan.start_period).unwrap_or_default();
        let allowed = self.assignment.spec.time_to_be_ready().max(READY_TIME.saturating_add(start_period));
        let _: Result<Infallible, _> = self.engine.env.timeout(allowed, reporting).await;
        let awaited = match awaited.get() {
            TaskMessage::WaitingForPort { awaited } => awaited,
            _ => "a server".into(),
        };
        if self.assignment.has_no_fallback || self.is_spared_for_writing(container).await {
            match self.report_overdue(container, TaskMessage::NotReady { awaited }).await {}
        }
        awaited
    }

    /// Runs the post-start hooks, once per container, even if a previous daemon started it. If the container
    /// ends meanwhile, this is not an error.
    pub(super) async fn run_hooks(&self, container: &Container) -> Result<(), ControllerError> {
        let directory = self.containers.directories.of(&self.id);
        if container.info.programs.post_start.is_empty() || directory.is_marked(HOOKS_DONE) {
            return Ok(());
        }
        for hook in &container.info.programs.post_start {
            let ran = tokio::select! {
                biased;
                _ = container.state.wait_for(|state| state.phase == Phase::Exited) => return Ok(()),
                ran = self.containers.exec.run_hook(container, hook) => ran,
            };
            if let Err(output) = ran.map_err(Redactable::output) {
                return Err(self
                    .stop_failed(container, |code| TaskError::HookFailed { code, output })
                    .await?);
            }
        }
        directory.mark(HOOKS_DONE).map_err(temporary)
    }

    /// Waits until the first health check has passed, while the container runs.
    pub(super) async fn until_healthy(&self, container: &Container) -> Result<(), ControllerError> {
        self.progress.set(TaskMessage::WaitingForHealth);
        let has = |status| {
            container.health.wait_for(move |health| health.as_ref().is_some_and(|it| it.status == status))
        };
        let failed = async {
            let reason = has(HealthStatus::Unhealthy).await.unwrap_or_default().reason();
            if self.waits_for_health(container).await {
                let message =
                    TaskMessage::NeverHealthy { output: Redactable::output(reason.replace('\n', " ")) };
                match self.report_overdue(container, message).await {}
            }
        };
        tokio::select! {
            biased;
            _ = container.state.wait_for(|state| state.phase == Phase::Exited) => Ok(()),
            _ = has(HealthStatus::Healthy) => Ok(()),
            () = failed => Err(self.stop_unhealthy(container).await?),
        }
    }

    /// Notes which mounts have data before the container starts.
    pub(super) async fn note_existing_data(&self, container: &Container) {
        let may_wait = self.assignment.waits_for_health || self.assignment.data.waits_for_health_once_written;
        let has_deadline =
            container.info.programs.health.is_some() || self.assignment.expected_ports.must_listen;
        let may_import = may_wait && has_deadline;
        if !(may_import || self.assignment.spec.has_default_restart()) || container.info.mounts.is_empty() {
            return;
        }
        let ages = self.engine.volume_data().mount_ages(&container.info).await;
        for (mount, _) in ages.into_iter().enumerate().filter(|(_, age)| *age == FileAge::SomeOld) {
            // Without the mark, the task is only protected more than it needs.
            drop(self.containers.directories.of(&self.id).mark(&had_data(mount)));
        }
    }

    /// Notes when a running container is past its first import: it is healthy, or listens on a port. Database images open none
    /// while they import. Never returns.
    pub(super) async fn note_serving(&self, container: &Container) -> Infallible {
        let (directory, state) = (self.containers.directories.of(&self.id), container.state.get());
        let may_import = self.assignment.spec.has_default_restart() && !container.info.mounts.is_empty();
        if let Some(pid) = state.pid.and_then(|pid| i32::try_from(pid).ok()).filter(|_| may_import) {
            let env = &self.engine.env;
            let is_server = !container.info.settings.exposed_ports.is_empty();
            let limit = if is_server { SERVER_IMPORT_MAX } else { OTHER_IMPORT_MAX };
            let ran = || Duration::from_nanos(env.now().as_nanos().saturating_sub(state.started_ns));
            let mut sockets = sockets_of(pid).await;
            let is_healthy =
                || container.health.get().is_some_and(|health| health.status == HealthStatus::Healthy);
            while !is_healthy() && !has_open_port(sockets.as_mut()) && ran() < limit {
                // A server may crash soon after it has opened its port.
                env.sleep((ran() / 10).clamp(FIRST_PORT_CHECK, LAST_PORT_CHECK)).await;
            }
            // Without the mark, the task is only protected more than it needs.
            drop(directory.mark(HAS_SERVED));
        }
        std::future::pending().await
    }

    /// Whether the container has ended with an error before it served, and has been the first to write to one of its mounts. See
    /// [`skep_model::DEFAULT_RESTART_LABEL`].
    pub(super) async fn has_failed_first_import(&self, container: &Container) -> bool {
        let has_failed = container.state.get().exit_code.is_some_and(|code| code != 0);
        if !has_failed || !self.assignment.spec.has_default_restart() || container.info.mounts.is_empty() {
            return false;
        }
        let directory = self.containers.directories.of(&self.id);
        if directory.is_marked(HAS_SERVED) {
            return false;
        }
        let ages = self.engine.volume_data().mount_ages(&container.info).await.into_iter().enumerate();
        // The image's files are new too, but from before the start.
        let started_ns = container.state.get().started_ns;
        let is_written =
            |age| matches!(age, FileAge::AllNew { last_write_ns } if last_write_ns >= started_ns);
        for (mount, age) in ages {
            if is_written(age)
                && !directory.is_marked(&had_data(mount))
                && !self.is_served_by_other(container, mount).await
            {
                return true;
            }
        }
        false
    }

    /// Whether a server of the same image works with the volume of this mount, as a site does beside its worker.
    async fn is_served_by_other(&self, container: &Container, mount: usize) -> bool {
        for pid in self.engine.volume_data().other_writers(&container.info, mount) {
            if has_open_port(sockets_of(pid).await.as_mut()) {
                return true;
            }
        }
        false
    }

    /// Whether it is left running although it has never been healthy. By Docker Swarm's rules, an update fails with it.
    async fn waits_for_health(&self, container: &Container) -> bool {
        let task = &self.assignment;
        let may_be_spared = task.has_no_fallback || task.spec.conventions().waits_for_health;
        task.waits_for_health || (may_be_spared && self.is_spared_for_writing(container).await)
    }

    /// Stops a container whose health checks fail, and returns the task's error.
    pub(super) async fn stop_unhealthy(
        &self,
        container: &Container,
    ) -> Result<ControllerError, ControllerError> {
        let output = Redactable::output(container.health.get().unwrap_or_default().reason());
        self.stop_failed(container, |code| TaskError::Unhealthy { code, output }).await
    }

    /// Stops a container after a failure, and returns the task's error, which `reason` makes from the exit code.
    async fn stop_failed(
        &self,
        container: &Container,
        reason: impl FnOnce(i32) -> TaskError,
    ) -> Result<ControllerError, ControllerError> {
        let grace = Duration::from_millis(container.info.stop_grace_ms);
        self.containers.processes.stop(container, grace).await.map_err(temporary)?;
        let exit_code = container.state.get().exit_code;
        Ok(ControllerError::Failed { exit_code, reason: reason(exit_code.unwrap_or_default()) })
    }
}
