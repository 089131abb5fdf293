//! Runs a container's health checks for as long as the container runs.
//!
//! The check comes from the spec, and what the spec leaves out from the image. The plan is stored in the
//! container's record, and the keeper runs the program. A task's start ends with the first success, so only
//! then it counts as running. An unhealthy container is stopped, and its task fails with the end of the
//! check's output.
//!
//! Until the first success, a container that listens is also checked every second, and those extra failures do not count. It has to
//! listen because database images run a private server for their import, which passes the usual checks.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_keeper::{Error as KeeperError, FailureKind};
use skep_runtime::Env;

use super::cgroups::usage::UsageMeter;
use super::dependencies::Dependencies;
use super::exec::run_program::ContainerExec;
use super::model::container::Container;
use super::model::health::{Health, HealthResult};
use super::model::health_plan::HealthPlan;
use super::model::state::{ContainerState, Phase};
use super::open_ports::{has_open_port, sockets_of};
use super::store::records::ContainerStore;
use crate::error::EngineError;
use crate::volumes::Volumes;

/// How long a failed check waits for the keeper to report that the container has exited.
const EXIT_REPORT_WAIT: Duration = Duration::from_secs(30);
/// How often a check is repeated that failed while its container's volumes were copied. Without a limit, one that hangs
/// for longer than the time between two copies would never count.
const FROZEN_REPEATS_MAX: usize = 2;
/// The time between the extra checks before the first success.
const EARLY_INTERVAL: Duration = Duration::from_secs(1);
/// A check starts with two processes: one joins the container, and creates the other.
const CHECK_PROCESSES: u64 = 2;

/// What became of one check.
struct Checked {
    result: HealthResult,
    /// False if it did not start for a reason outside the container, such as a host without free processes.
    is_about_container: bool,
}

/// Runs the health checks of containers.
#[derive(Debug)]
pub(crate) struct HealthChecks {
    env: Env,
    volumes: Arc<Volumes>,
    store: Arc<ContainerStore>,
    exec: Arc<ContainerExec>,
    meter: Arc<UsageMeter>,
}

impl HealthChecks {
    pub(crate) fn new(
        shared: &Dependencies,
        exec: &Arc<ContainerExec>,
        meter: &Arc<UsageMeter>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            volumes: shared.volumes.clone(),
            store: shared.store.clone(),
            exec: exec.clone(),
            meter: meter.clone(),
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
    async fn check_thawed(&self, container: &Container, plan: &HealthPlan) -> Checked {
        let mut repeats = 0;
        loop {
            let gates = self.volumes.gates.pass(&container.info.mounts).await.watch();
            let checked = self.check_once(container, plan).await;
            if checked.result.exit_code == 0 || !gates.were_closed() || repeats == FROZEN_REPEATS_MAX {
                return checked;
            }
            repeats += 1;
        }
    }

    async fn check_once(&self, container: &Container, plan: &HealthPlan) -> Checked {
        let began_ns = self.env.now().as_nanos();
        let outcome = self.exec.run_in(&container.info.id, &plan.process, plan.timeout).await;
        let is_about_container =
            outcome.as_ref().err().is_none_or(is_fault_of_check) || self.is_at_process_limit(container).await;
        let (exit_code, output) = match outcome {
            Ok(ended) => match ended.exit_code {
                Some(code) => (code, ended.text()),
                None => (-1, format!("Health check exceeded timeout ({:?}): {}", plan.timeout, ended.text())),
            },
            Err(error) => (-1, error.to_string()),
        };
        Checked {
            result: HealthResult { began_ns, ended_ns: self.env.now().as_nanos(), exit_code, output },
            is_about_container,
        }
    }

    /// Whether it has used up its own limit, which a restart cures.
    async fn is_at_process_limit(&self, container: &Container) -> bool {
        let Ok((current, Some(usage))) = self.meter.usage(&container.info.id).await else { return false };
        let (_, _, limit) = current.info.limits;
        limit != 0 && usage.groups.pids + CHECK_PROCESSES > limit
    }
}

/// Whether it would fail to start on any node.
fn is_fault_of_check(error: &EngineError) -> bool {
    use FailureKind::{CommandNotFound, Config, NotExecutable, UserNotFound};
    matches!(error, EngineError::Keeper(KeeperError::Refused(failure))
        if matches!(failure.kind, CommandNotFound | NotExecutable | UserNotFound | Config))
}

/// Waits for the time of the next regular check, or for an earlier second at which the container listens.
async fn until_due_or_listening(env: &Env, container: &Container, due: Duration) {
    let left = || due.saturating_sub(env.uptime());
    // The ports in a shared namespace may be another program's.
    let has_own_ports = !container.info.on_host_network && container.info.network_owner().is_none();
    let pid = container.state.get().pid.and_then(|pid| i32::try_from(pid).ok());
    if let Some(pid) = pid
        && has_own_ports
        && left() > EARLY_INTERVAL
    {
        let mut sockets = sockets_of(pid).await;
        while left() > EARLY_INTERVAL {
            env.sleep(EARLY_INTERVAL).await;
            if has_open_port(sockets.as_mut()) {
                return;
            }
        }
    }
    env.sleep(left()).await;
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
    let mut due = env.uptime() + if before { Duration::ZERO } else { plan.pause(health.status, runs()) };
    let mut has_passed = false;
    loop {
        match has_passed {
            true => env.sleep(due.saturating_sub(env.uptime())).await,
            false => until_due_or_listening(env, container, due).await,
        }
        container.state.wait_for(|state| !state.paused).await;
        let Some(checks) = checks.upgrade() else { return };
        let began = runs();
        let Checked { result, is_about_container } = checks.check_thawed(container, plan).await;
        if result.exit_code != 0 && container.state.get().pid.is_some_and(is_exiting) {
            // The exit made the check fail. Its report ends this loop, and is the real cause.
            env.sleep(EXIT_REPORT_WAIT).await;
        }
        let (status, is_due) = (health.status, env.uptime() >= due);
        has_passed |= result.exit_code == 0;
        // A container whose checks have never run would otherwise be starting for ever.
        let is_verdict = is_about_container || !(has_passed || before);
        if has_passed || is_due {
            if is_verdict {
                health.note(plan, result, began)
            } else {
                health.keep(result)
            }
            due = env.uptime() + plan.pause(health.status, runs());
        } else {
            health.keep(result);
        }
        container.health.set(Some(health.clone()));
        if health.status != status {
            checks.store.announce(health.status.event(), container);
        }
    }
}

/// Whether a process has begun to exit. The kernel takes its namespaces away before it kills the container's other processes
/// (`do_exit` in kernel/exit.c).
fn is_exiting(pid: u32) -> bool {
    std::fs::read_link(format!("/proc/{pid}/ns/mnt"))
        .is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
}
