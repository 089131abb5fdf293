//! Runs a container's health checks for as long as the container runs.
//!
//! The check comes from the spec, and what the spec leaves out from the image. The plan is stored in the
//! container's record, and the keeper runs the program. A task's start ends with the first success, so only
//! then it counts as running. An unhealthy container is stopped, and its task fails with the end of the
//! check's output.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_runtime::Env;

use super::dependencies::Dependencies;
use super::exec::run_program::ContainerExec;
use super::model::container::Container;
use super::model::health::{Health, HealthResult};
use super::model::health_plan::HealthPlan;
use super::model::state::{ContainerState, Phase};
use super::store::records::ContainerStore;
use crate::volumes::Volumes;

/// How long a failed check waits for the keeper to report that the container has exited.
const EXIT_REPORT_WAIT: Duration = Duration::from_secs(30);
/// How often a check is repeated that failed while its container's volumes were copied. Without a limit, one that hangs
/// for longer than the time between two copies would never count.
const FROZEN_REPEATS_MAX: usize = 2;

/// Runs the health checks of containers.
#[derive(Debug)]
pub(crate) struct HealthChecks {
    env: Env,
    volumes: Arc<Volumes>,
    store: Arc<ContainerStore>,
    exec: Arc<ContainerExec>,
}

impl HealthChecks {
    pub(crate) fn new(shared: &Dependencies, exec: &Arc<ContainerExec>) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            volumes: shared.volumes.clone(),
            store: shared.store.clone(),
            exec: exec.clone(),
        })
    }

    /// Starts the checks of a running container. With `before`, a previous daemon has checked it already, and
    /// the first check runs at once.
    pub(crate) fn watch(self: &Arc<Self>, container: &Arc<Container>, before: bool) {
        let Some(plan) = container.info.programs.health.clone() else { return };
        container.health.set(Some(Health::default()));
        let (checks, env, container) = (Arc::downgrade(self), self.env.clone(), Arc::clone(container));
        let watching = async move {
            let started_ns = container.state.get().started_ns;
            let over = |state: &ContainerState| {
                state.removed || state.phase != Phase::Running || state.started_ns != started_ns
            };
            tokio::select! {
                biased;
                _ = container.state.wait_for(over) => {}
                () = check(&checks, &env, &container, (&plan, before)) => {}
            }
        };
        self.env.spawn("health", watching).detach();
    }

    /// Checks a container while it is not frozen for a copy of its volumes.
    async fn check_thawed(&self, container: &Container, plan: &HealthPlan) -> HealthResult {
        let mut repeats = 0;
        loop {
            let gates = self.volumes.gates.pass(&container.info.mounts).await.watch();
            let result = self.check_once(container, plan).await;
            if result.exit_code == 0 || !gates.were_closed() || repeats == FROZEN_REPEATS_MAX {
                return result;
            }
            repeats += 1;
        }
    }

    async fn check_once(&self, container: &Container, plan: &HealthPlan) -> HealthResult {
        let began_ns = self.env.now().as_nanos();
        let (exit_code, output) =
            match self.exec.run_in(&container.info.id, &plan.process, plan.timeout).await {
                Ok(ended) => match ended.exit_code {
                    Some(code) => (code, ended.text()),
                    None => {
                        (-1, format!("Health check exceeded timeout ({:?}): {}", plan.timeout, ended.text()))
                    }
                },
                Err(error) => (-1, error.to_string()),
            };
        HealthResult { began_ns, ended_ns: self.env.now().as_nanos(), exit_code, output }
    }
}

/// Runs until the engine is gone.
async fn check(
    checks: &Weak<HealthChecks>,
    env: &Env,
    container: &Container,
    (plan, before): (&HealthPlan, bool),
) {
    let runs = || {
        let started_ns = container.state.get().started_ns;
        Duration::from_nanos(env.now().as_nanos().saturating_sub(started_ns))
    };
    let mut health = Health::default();
    let mut pause = if before { Duration::ZERO } else { plan.pause(health.status, runs()) };
    loop {
        env.sleep(pause).await;
        container.state.wait_for(|state| !state.paused).await;
        let Some(checks) = checks.upgrade() else { return };
        let began = runs();
        let result = checks.check_thawed(container, plan).await;
        if result.exit_code != 0 && container.state.get().pid.is_some_and(is_exiting) {
            // The exit made the check fail. Its report ends this loop, and is the real cause.
            env.sleep(EXIT_REPORT_WAIT).await;
        }
        let status = health.status;
        health.note(plan, result, began);
        container.health.set(Some(health.clone()));
        if health.status != status {
            checks.store.announce(health.status.event(), container);
        }
        pause = plan.pause(health.status, runs());
    }
}

/// Whether a process has begun to exit. The kernel takes its namespaces away before it kills the container's other processes
/// (`do_exit` in kernel/exit.c).
fn is_exiting(pid: u32) -> bool {
    std::fs::read_link(format!("/proc/{pid}/ns/mnt"))
        .is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
}
