//! Renews the lease of tasks that fail over automatically. A node without such tasks does nothing here.

use std::collections::BTreeSet;

use skep_model::{SessionId, TaskId, deadlines};
use skep_runtime::Latest;
use skep_wire::SessionUpdate;

use crate::manager::{Manager, SessionError};
use crate::task_context::TaskContext;

/// The lease during one session.
pub(crate) struct Lease<'a> {
    shared: &'a TaskContext,
    manager: &'a dyn Manager,
    session: SessionId,
    /// The tasks that need the lease, as far as this session has named them.
    tasks: Latest<BTreeSet<TaskId>>,
}

impl<'a> Lease<'a> {
    pub(crate) fn new(shared: &'a TaskContext, manager: &'a dyn Manager, session: SessionId) -> Self {
        Self { shared, manager, session, tasks: Latest::new(BTreeSet::new()) }
    }

    /// Notes which tasks of an update need the lease. For the first such task the lease is renewed at once, so
    /// that it is valid when the task starts.
    pub(crate) async fn follow(&self, update: &SessionUpdate) -> Result<(), SessionError> {
        let new: Vec<TaskId> =
            update.assign.iter().filter(|task| task.spec.is_leased()).map(|task| task.id).collect();
        let was_needed = self.tasks.read(|tasks| !tasks.is_empty());
        if !was_needed && new.is_empty() {
            return Ok(());
        }
        self.tasks.update(|tasks| {
            tasks.retain(|id| !update.forget.contains(id));
            tasks.extend(new);
        });
        if was_needed { Ok(()) } else { self.renew().await }
    }

    /// Renews the lease until the session fails.
    pub(crate) async fn keep_renewing(&self) -> SessionError {
        loop {
            self.tasks.until(|tasks| !tasks.is_empty()).await;
            self.shared.env.sleep(deadlines::TASK_LEASE_RENEWED).await;
            if let Err(error) = self.renew().await {
                return error;
            }
        }
    }

    /// The lease counts from when the heartbeat was sent, because the answer may have been under way for long.
    async fn renew(&self) -> Result<(), SessionError> {
        let TaskContext { env, executor, outbox, .. } = self.shared;
        let asked = env.uptime();
        self.manager.heartbeat(self.session, outbox.endpoints_version()).await?;
        executor.renew_lease(env.uptime().saturating_sub(asked)).await;
        Ok(())
    }
}
