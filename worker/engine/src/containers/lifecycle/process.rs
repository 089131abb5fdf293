//! A container's first process: starts, signals and stops it.

use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use skep_keeper::FailureKind;
use skep_keeper::client::Client;
use skep_keeper::config::ProcessConfig;
use skep_model::limits;

use crate::containers::Containers;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// Time for SIGKILL to end a container, after which the stop fails.
pub(crate) const KILL_WAIT: Duration = Duration::from_secs(10);
/// The default stop signal.
const SIGTERM: i32 = Signal::SIGTERM as i32;

impl Containers {
    /// Runs the pre-stop hooks. The container is stopped even if they fail.
    async fn before_stop(&self, container: &Container) {
        for hook in &container.info.programs.pre_stop {
            let ran = self.run_hook(container, hook).await;
            if let Err(reason) = ran {
                tracing::warn!(container = container.info.id, reason, "a pre-stop hook failed");
            }
        }
    }

    /// Runs a hook to its end; the error is a text for users.
    pub(crate) async fn run_hook(&self, container: &Container, hook: &ProcessConfig) -> Result<(), String> {
        let named = |what: String| format!("{}: {what}", hook.args.join(" "));
        match self.run_in(&container.info.id, hook, limits::STOP_GRACE_MAX).await {
            Ok(ended) if ended.exit_code == Some(0) => Ok(()),
            Ok(ended) => {
                let code = ended
                    .exit_code
                    .map_or_else(|| "no exit code".to_owned(), |code| format!("exit code {code}"));
                Err(named(format!("ended with {code}: {}", ended.text())))
            }
            Err(error) => Err(named(error.to_string())),
        }
    }

    /// Starts the process of a container that exists at the keeper.
    pub(crate) async fn run_process(self: &Arc<Self>, container: &Arc<Container>) -> Result<(), EngineError> {
        let _turn = self.making.acquire().await.map_err(|_| EngineError::Stopped)?;
        let id = container.info.id.clone();
        self.attach_waiting(&container.waiting, &id).await?;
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
        self.announce("start", container);
        self.watch_health(container, false);
        self.forward_log(container);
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
    pub(crate) async fn end_process(
        &self,
        container: &Container,
        grace: Duration,
    ) -> Result<(), EngineError> {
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
