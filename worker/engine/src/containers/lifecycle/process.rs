//! A container's first process: starts, pauses, signals and stops it.

use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use skep_keeper::FailureKind;
use skep_keeper::client::Client;
use skep_runtime::Env;
use tokio::sync::Semaphore;

use super::shutdown::HostShutdown;
use crate::containers::dependencies::Dependencies;
use crate::containers::exec::console::Consoles;
use crate::containers::exec::run_program::ContainerExec;
use crate::containers::health_check::HealthChecks;
use crate::containers::logs::read::ContainerLogs;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::containers::store::directory::Directories;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::keeper::client::Keeper;
use crate::volumes::Volumes;

/// Number of containers created or started at the same time: more would only compete for the same CPUs.
const STARTS_AT_ONCE: usize = 4;
/// Time for SIGKILL to end a container, after which the stop fails.
pub(crate) const KILL_WAIT: Duration = Duration::from_secs(10);
/// How much later than the owner of a network namespace the tasks that share it may be told to stop.
const SHARER_STOP_DELAY: Duration = Duration::from_secs(3);
/// The default stop signal.
const SIGTERM: i32 = Signal::SIGTERM as i32;

/// Starts, pauses, signals and stops the first processes of containers.
#[derive(Debug)]
pub struct ProcessControl {
    pub(super) env: Env,
    pub(super) volumes: Arc<Volumes>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) directories: Arc<Directories>,
    pub(super) keeper: Arc<Keeper>,
    pub(super) store: Arc<ContainerStore>,
    pub(super) logs: Arc<ContainerLogs>,
    pub(super) exec: Arc<ContainerExec>,
    pub(super) consoles: Arc<Consoles>,
    pub(super) health_checks: Arc<HealthChecks>,
    /// Limits how many containers are created or started at the same time.
    pub(crate) start_permits: Semaphore,
    pub(crate) leaving: HostShutdown,
}

impl ProcessControl {
    pub(crate) fn new(
        shared: &Dependencies,
        logs: &Arc<ContainerLogs>,
        exec: &Arc<ContainerExec>,
        consoles: &Arc<Consoles>,
        health_checks: &Arc<HealthChecks>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            volumes: shared.volumes.clone(),
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            keeper: shared.keeper.clone(),
            store: shared.store.clone(),
            logs: logs.clone(),
            exec: exec.clone(),
            consoles: consoles.clone(),
            health_checks: health_checks.clone(),
            start_permits: Semaphore::new(STARTS_AT_ONCE),
            leaving: HostShutdown::default(),
        })
    }

    /// Runs the pre-stop hooks. The container is stopped even if they fail.
    async fn before_stop(&self, container: &Container) {
        for hook in &container.info.programs.pre_stop {
            let ran = self.exec.run_hook(container, hook).await;
            if let Err(reason) = ran {
                tracing::warn!(container = container.info.id, reason, "a pre-stop hook failed");
            }
        }
    }

    /// Starts the process of a container that exists at the keeper.
    pub(crate) async fn start(self: &Arc<Self>, container: &Arc<Container>) -> Result<(), EngineError> {
        let _turn = self.start_permits.acquire().await.map_err(|_| EngineError::Stopped)?;
        let id = container.info.id.clone();
        self.consoles.attach_waiting(&container.waiting, &id).await?;
        let _passing = self.volumes.gates.pass(&container.info.mounts).await;
        let lease = self.keeper.lease.until().filter(|_| container.info.leased);
        let start = move |client: &mut Client| {
            lease.map_or(Ok(()), |until| client.renew_lease(until))?;
            client.start(&id)
        };
        self.keeper.call(start).await?;
        let now = self.env.now().as_nanos();
        container.state.update(|state| {
            if state.phase < Phase::Running {
                state.phase = Phase::Running;
                state.started_ns = now;
            }
        });
        self.store.announce("start", container);
        self.health_checks.watch(container, false);
        self.logs.forward(container);
        Ok(())
    }

    /// Sends a signal. Succeeds if the container has ended meanwhile.
    pub(crate) async fn signal(&self, id: &str, signal: i32, all: bool) -> Result<(), EngineError> {
        let id = id.to_owned();
        let killed = self.keeper.call(move |client| client.kill(&id, signal, all)).await;
        match killed {
            Err(EngineError::Keeper(skep_keeper::Error::Refused(failure)))
                if matches!(failure.kind, FailureKind::NotFound | FailureKind::WrongState) =>
            {
                Ok(())
            }
            other => other,
        }
    }

    /// Ends the process: runs the pre-stop hooks, sends the stop signal, and sends SIGKILL when the grace
    /// period, which covers both, is over. Returns when the process has ended.
    pub(crate) async fn stop(&self, container: &Container, grace: Duration) -> Result<(), EngineError> {
        let id = &container.info.id;
        let _ending = self.leaving.note(id);
        let over = || container.state.wait_for(|state| state.phase == Phase::Exited);
        match container.state.get().phase {
            Phase::Exited => return Ok(()),
            // There is no running process that could end by itself.
            Phase::Making | Phase::Created => {}
            Phase::Running => {
                // Frozen processes get no signals.
                if container.state.get().paused {
                    let frozen = id.clone();
                    self.keeper.call(move |client| client.resume(&frozen)).await?;
                }
                let began = self.env.now();
                let hooks = async {
                    tokio::select! {
                        biased;
                        _ = over() => {}
                        () = self.before_stop(container) => {}
                    }
                };
                if self.env.timeout(grace, hooks).await.is_err() {
                    tracing::warn!(container = id, "the pre-stop hooks took the whole grace period");
                }
                let grace = grace.saturating_sub(self.env.now().since(began));
                let signal = signal_number(&container.info.stop_signal).unwrap_or(SIGTERM);
                self.signal(id, signal, false).await?;
                if self.env.timeout(grace, over()).await.is_ok() {
                    return Ok(());
                }
            }
        }
        self.signal(id, Signal::SIGKILL as i32, true).await?;
        let ended = self.env.timeout(KILL_WAIT, over()).await;
        ended.map(drop).map_err(|_| stuck())
    }

    /// Freezes all processes of a container, or lets them go on.
    ///
    /// # Errors
    /// When there is no such container, or it is not running or not paused.
    pub async fn pause(self: &Arc<Self>, reference: &str, paused: bool) -> Result<(), EngineError> {
        let container = self.table.find(reference)?;
        let (id, state) = (container.info.id.clone(), container.state.get());
        if state.phase != Phase::Running {
            return Err(EngineError::State(format!("Container {id} is not running")));
        }
        if state.paused == paused {
            let word = if paused { "already" } else { "not" };
            return Err(EngineError::State(format!("Container {id} is {word} paused")));
        }
        let change = move |client: &mut skep_keeper::client::Client| {
            if paused { client.pause(&id) } else { client.resume(&id) }
        };
        self.keeper.call(change).await?;
        container.state.update(|state| state.paused = paused);
        self.store.announce(if paused { "pause" } else { "unpause" }, &container);
        Ok(())
    }

    /// Lets the tasks that share a container's network namespace stop first, so that they can still reach others. Managers
    /// stop them together with this one.
    pub(crate) async fn until_sharers_have_stopped(&self, owner: &str) {
        for sharer in self.table.tasks_sharing_network(owner) {
            let stopped = sharer.state.wait_for(|state| state.phase != Phase::Running);
            // One that is still running then has lost its managers.
            let _ = self
                .env
                .timeout(Duration::from_millis(sharer.info.stop_grace_ms) + SHARER_STOP_DELAY, stopped)
                .await;
        }
    }
}

/// The error for a container that SIGKILL does not end.
pub(crate) fn stuck() -> EngineError {
    EngineError::Stuck("the container does not end although it was killed: try again".into())
}

/// The number of a signal written as `SIGTERM`, `TERM`, `SIGRTMIN+3` or `15`; SIGTERM when empty.
pub(crate) fn signal_number(text: &str) -> Option<i32> {
    if text.is_empty() {
        return Some(SIGTERM);
    }
    if let Ok(number) = text.parse::<i32>() {
        return (1..=64).contains(&number).then_some(number);
    }
    let name = text.strip_prefix("SIG").unwrap_or(text);
    format!("SIG{name}")
        .parse::<Signal>()
        .map_or_else(|_| real_time_signal(name), |signal| Some(signal as i32))
}

/// The number of a signal written as `RTMIN+3` or `RTMAX-1`. Images with systemd have such a stop signal.
fn real_time_signal(name: &str) -> Option<i32> {
    let offset = |rest: &str, sign: char| match rest.strip_prefix(sign) {
        Some(digits) => digits.parse::<i32>().ok(),
        None => rest.is_empty().then_some(0),
    };
    // The numbers for programs with glibc, as in Docker. musl counts from 35.
    let (min, max) = (34_i32, 64_i32);
    let number = match (name.strip_prefix("RTMIN"), name.strip_prefix("RTMAX")) {
        (Some(rest), _) => min.checked_add(offset(rest, '+')?)?,
        (None, Some(rest)) => max.checked_sub(offset(rest, '-')?)?,
        (None, None) => return None,
    };
    (min..=max).contains(&number).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signals_by_name_and_number() {
        assert_eq!(signal_number(""), Some(15));
        assert_eq!(signal_number("SIGINT"), Some(2));
        assert_eq!(signal_number("QUIT"), Some(3));
        assert_eq!(signal_number("9"), Some(9));
        assert_eq!((signal_number("SIGRTMIN+3"), signal_number("RTMAX-1")), (Some(37), Some(63)));
        assert_eq!((signal_number("SIGRTMIN"), signal_number("SIGRTMAX")), (Some(34), Some(64)));
        for wrong in ["SIGNOTHING", "RTMIN+31", "RTMIN-1", "RTMAX+1", "RTMIN+", "RTMIN3"] {
            assert_eq!(signal_number(wrong), None, "{wrong}");
        }
        assert_eq!(signal_number("99"), None);
    }
}
