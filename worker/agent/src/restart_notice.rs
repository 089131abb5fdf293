//! Tells the leader that the daemon stops while its containers keep running, so that its tasks are not replaced.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use skep_executor::Executor;
use skep_model::{SwarmView, deadlines};
use skep_runtime::{Env, Latest};

use crate::manager::{Manager, Managers, SessionError};

/// Time after which the next manager is asked.
const NEXT_ATTEMPT: Duration = Duration::from_millis(250);

/// The notice of an agent's restart, to be sent once that agent was told to stop.
pub struct RestartNotice {
    pub(crate) env: Env,
    pub(crate) executor: Arc<dyn Executor>,
    pub(crate) managers: Arc<dyn Managers>,
    /// The manager to which the agent is connected.
    pub(crate) current: Latest<Option<Arc<dyn Manager>>>,
    /// None until that manager has answered the request for a session.
    pub(crate) swarm: Latest<Option<SwarmView>>,
}

impl fmt::Debug for RestartNotice {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("RestartNotice").finish_non_exhaustive()
    }
}

impl RestartNotice {
    /// Sends the notice, unless the host shuts down. Takes at most [`deadlines::RESTART_NOTICE`].
    pub async fn send(self) {
        if self.executor.is_leaving() {
            return;
        }
        let sent = self.env.timeout(deadlines::RESTART_NOTICE, self.deliver_last()).await;
        if let Err(error) = sent.unwrap_or_else(|late| Err(SessionError::Unreachable(late.to_string()))) {
            tracing::warn!(%error, "cannot announce the restart; if it is slow, this node's tasks are replaced");
        }
    }

    /// A request for a session that is under way may be handled after the notice, and then marks the node as ready. So the notice
    /// is repeated, once the leader has had time to handle that request or its cancellation.
    async fn deliver_last(&self) -> Result<(), SessionError> {
        self.deliver().await?;
        let was_connecting = self.current.read(Option::is_some) && self.swarm.read(Option::is_none);
        if was_connecting {
            self.env.sleep(NEXT_ATTEMPT).await;
            self.deliver().await?;
        }
        Ok(())
    }

    /// Attempts overlap, because a slow leader cannot be told from a dead one.
    async fn deliver(&self) -> Result<(), SessionError> {
        let mut attempts = FuturesUnordered::new();
        let mut current = self.current.get();
        loop {
            attempts.push(self.attempt(current.take()));
            let mut pause = std::pin::pin!(self.env.sleep(NEXT_ATTEMPT));
            loop {
                tokio::select! {
                    biased;
                    Some(answer) = attempts.next() => match answer {
                        Ok(()) => return Ok(()),
                        Err(SessionError::Refused(_)) if attempts.is_empty() => return answer,
                        Err(SessionError::Elsewhere(leader)) => self.managers.note_leader(&leader),
                        Err(_) => {}
                    },
                    () = &mut pause => break,
                }
            }
        }
    }

    async fn attempt(&self, manager: Option<Arc<dyn Manager>>) -> Result<(), SessionError> {
        match manager {
            Some(manager) => manager.restarting(self.executor.host_id()).await,
            None => self.managers.pick().await?.restarting(self.executor.host_id()).await,
        }
    }
}
