//! Stops, kills and restarts standalone containers, and waits for their end.

use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use skep_model::WaitCondition;

use super::attachments::Attachments;
use super::create::StandaloneContainers;
use crate::containers::lifecycle::process::{KILL_WAIT, signal_number, stuck};
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::state::Phase;
use crate::error::EngineError;

impl StandaloneContainers {
    /// Stops a container; returns false if it did not run. Without `grace` and `signal` the container's own grace period
    /// and stop signal apply. Afterwards its addresses and ports are free, as in Docker.
    ///
    /// # Errors
    /// When there is no such container or signal, or it does not end.
    pub async fn stop(
        self: &Arc<Self>,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<bool, EngineError> {
        let container = self.table.find(reference)?;
        let signal = signal.map(str::to_ascii_uppercase);
        if let Some(wrong) = signal.as_ref().filter(|signal| signal_number(signal).is_none()) {
            return Err(EngineError::Invalid(format!("Invalid signal: {wrong}")));
        }
        // A start in progress would undo the stop.
        let turn = container.turn.lock().await;
        let waited = container.waits_for_restart();
        self.store.record_stopped(&container).await;
        drop(turn);
        if container.state.get().phase != Phase::Running {
            return Ok(waited);
        }
        let own = Duration::from_millis(container.info.stop_grace_ms);
        let stop_signal = signal.unwrap_or_else(|| container.info.stop_signal.clone());
        let info = ContainerInfo { stop_signal, ..container.info.clone() };
        // The same container, as far as its state is concerned.
        let asked = Container { info, ..Container::clone(&container) };
        self.processes.stop(&asked, grace.unwrap_or(own)).await?;
        self.cleanup.after_exit(&container).await;
        Ok(true)
    }

    /// Sends a signal to a container's first process; SIGKILL if `signal` is empty. After SIGKILL it returns when
    /// the container has ended and its addresses and ports are free, as in Docker.
    ///
    /// # Errors
    /// When there is no such container or signal, it does not run, or it does not end.
    pub async fn kill(self: &Arc<Self>, reference: &str, signal: &str) -> Result<(), EngineError> {
        let container = self.table.find(reference)?;
        let signal = if signal.is_empty() { "KILL" } else { signal };
        let number = signal_number(&signal.to_ascii_uppercase())
            .ok_or_else(|| EngineError::Invalid(format!("Invalid signal: {signal}")))?;
        let (id, before) = (&container.info.id, container.state.get());
        if before.phase != Phase::Running {
            return Err(EngineError::State(format!(
                "cannot kill container: {reference}: container {id} is not running"
            )));
        }
        if number == Signal::SIGKILL as i32 || Some(number) == signal_number(&container.info.stop_signal) {
            // A rename or an update in progress would write the old record back.
            let _turn = container.turn.lock().await;
            self.store.record_stopped(&container).await;
        }
        self.processes.signal(id, number, false).await?;
        if before.paused
            && let Err(error) = self.processes.pause(id, false).await
        {
            // SIGKILL may have ended it already.
            tracing::debug!(container = id, %error, "a killed container was not resumed");
        }
        if number == Signal::SIGKILL as i32 {
            let over = wait_for(&container, WaitCondition::NextExit, before.finished_ns);
            self.env.timeout(KILL_WAIT, over).await.map_err(|_| stuck())?;
            self.cleanup.after_exit(&container).await;
        }
        Ok(())
    }

    /// Stops a standalone container if it runs, and starts it again.
    ///
    /// # Errors
    /// As [`Self::stop`] and [`Self::start`].
    pub async fn restart(
        self: &Arc<Self>,
        reference: &str,
        (grace, signal): (Option<Duration>, Option<&str>),
        attachments: &dyn Attachments,
    ) -> Result<(), EngineError> {
        let container = self.store.find_standalone(reference, "restart")?;
        container.refuse_damaged("restart")?;
        let id = container.info.id.clone();
        self.stop(&id, grace, signal).await?;
        self.start(&id, attachments).await.map(drop)
    }

    /// Waits for a container's end or removal, and returns its exit code. After an end, its addresses and ports
    /// are free.
    ///
    /// # Errors
    /// When there is no such container.
    pub fn wait(
        self: &Arc<Self>,
        reference: &str,
        condition: WaitCondition,
    ) -> Result<impl Future<Output = i32> + Send + use<>, EngineError> {
        let container = self.table.find(reference)?;
        let before_ns = container.state.get().finished_ns;
        let this = Arc::clone(self);
        Ok(async move {
            let code = wait_for(&container, condition, before_ns).await;
            this.cleanup.after_exit(&container).await;
            code
        })
    }
}

/// `before_ns` is the end time of the run before.
async fn wait_for(container: &Container, condition: WaitCondition, before_ns: u64) -> i32 {
    let mut seen = 0;
    loop {
        let (version, state) = container.state.changed(seen).await;
        let over = state.removed
            || match condition {
                WaitCondition::NotRunning => state.phase != Phase::Running,
                WaitCondition::NextExit => state.phase == Phase::Exited && state.finished_ns != before_ns,
                WaitCondition::Removed => false,
            };
        if over {
            return state.exit_code.unwrap_or_default();
        }
        seen = version;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::model::state::ContainerState;

    fn container(phase: Phase, finished_ns: u64, exit_code: i32) -> Container {
        let state =
            ContainerState { phase, finished_ns, exit_code: Some(exit_code), ..ContainerState::default() };
        Container::new(ContainerInfo::default(), state)
    }

    #[tokio::test]
    async fn an_earlier_end_is_not_the_next_one() {
        let ended = container(Phase::Exited, 1, 7);
        assert_eq!(wait_for(&ended, WaitCondition::NotRunning, 1).await, 7);
        let waiting = {
            let ended = ended.clone();
            tokio::spawn(async move { wait_for(&ended, WaitCondition::NextExit, 1).await })
        };
        for (phase, finished_ns, code) in
            [(Phase::Exited, 1, 7), (Phase::Running, 0, 7), (Phase::Exited, 2, 8)]
        {
            ended.state.update(|state| {
                (state.phase, state.finished_ns, state.exit_code) = (phase, finished_ns, Some(code))
            });
            tokio::task::yield_now().await;
        }
        assert_eq!(waiting.await.unwrap(), 8);
        ended.state.update(|state| state.removed = true);
        assert_eq!(wait_for(&ended, WaitCondition::Removed, 2).await, 8);
    }
}
