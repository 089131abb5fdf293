//! The only way to change the store: [`StoreWriter`] checks changes and replicates them.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Transaction, limits};
use skep_runtime::Env;
use thiserror::Error;

use crate::proposer::{ProposeError, Proposer};
use crate::reads::View;
use crate::refused::Refused;
use crate::store::Store;

/// Maximum number of attempts of [`StoreWriter::change`] when other writes conflict.
const ATTEMPTS_MAX: u32 = 100;
/// Time between two checks in [`StoreWriter::until_calm`].
const CALM_LOOK: Duration = Duration::from_millis(50);
/// Maximum number of these checks, so that work goes on slowly if the strain lasts.
const CALM_LOOKS_MAX: u32 = 20;
const BLOCKED_LOOK: Duration = Duration::from_secs(1);

/// Turns a view into a transaction, and the result that the caller gets once that is written.
pub type Decide<'a, T, E> = dyn FnMut(&View) -> Result<(Transaction, T), E> + Send + 'a;

/// Writes to the store through the replicated log.
#[derive(Clone)]
pub struct StoreWriter {
    store: Arc<Store>,
    pub(crate) proposer: Arc<dyn Proposer>,
    pub(crate) env: Env,
}

impl std::fmt::Debug for StoreWriter {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("StoreWriter").finish_non_exhaustive()
    }
}

/// A write failed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum WriteError {
    /// The transaction has too many changes.
    #[error(
        "{count} changes are too many for one transaction, which takes at most {}",
        limits::TRANSACTION_CHANGES_MAX
    )]
    TooMany {
        /// Number of changes.
        count: usize,
    },
    /// The transaction could not be replicated, or was refused.
    #[error(transparent)]
    Propose(#[from] ProposeError),
}

impl From<Refused> for WriteError {
    fn from(refused: Refused) -> Self {
        Self::Propose(refused.into())
    }
}

impl WriteError {
    /// Whether another write came in between. The caller can read the state again and retry.
    pub fn is_conflict(&self) -> bool {
        matches!(
            self,
            Self::Propose(ProposeError::Refused(
                Refused::Conflict { .. } | Refused::Missing { .. } | Refused::Outdated
            ))
        )
    }

    /// Whether that write changed something that was only read.
    pub fn is_outdated(&self) -> bool {
        matches!(self, Self::Propose(ProposeError::Refused(Refused::Outdated)))
    }
}

impl StoreWriter {
    /// Creates a writer that reads from `store` and writes through `proposer`.
    pub fn new(store: Arc<Store>, proposer: Arc<dyn Proposer>, env: Env) -> Self {
        Self { store, proposer, env }
    }

    /// The store that it writes to.
    pub fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// The current state.
    pub fn view(&self) -> View {
        self.store.view()
    }

    /// Waits while replication is strained, at most for a second. Work that can wait calls this first, and so
    /// leaves the CPU, the disk and the network to Raft's heartbeats.
    pub async fn until_calm(&self) {
        for _ in (0..CALM_LOOKS_MAX).take_while(|_| self.proposer.is_strained()) {
            self.env.sleep(CALM_LOOK).await;
        }
    }

    /// Waits while writes wait for room on the disk.
    pub async fn until_unblocked(&self) {
        while self.proposer.is_blocked() {
            self.env.sleep(BLOCKED_LOOK).await;
        }
    }

    /// Writes a transaction that depends on nothing but the objects that it changes.
    ///
    /// # Errors
    /// As for [`crate::Draft::commit`].
    #[cfg(any(test, feature = "testing"))]
    pub async fn write(&self, transaction: Transaction) -> Result<u64, WriteError> {
        self.draft(false).await.commit(transaction).await
    }

    /// Calls `decide` on the current state and writes the result. If another write has changed something that
    /// it read, it decides again.
    ///
    /// Before it returns that nothing has to change, or an error from `decide`, it confirms that this store
    /// is up to date. Otherwise a manager that lags behind could answer from outdated state.
    ///
    /// # Errors
    /// The error from `decide`, or the reason why the write failed.
    pub async fn change<T, E: From<WriteError>>(
        &self,
        mut decide: impl FnMut(&View) -> Result<(Transaction, T), E> + Send,
    ) -> Result<T, E> {
        self.change_with(&mut decide).await
    }

    /// Compiled once for each type of result, not for each caller.
    async fn change_with<T, E: From<WriteError>>(&self, decide: &mut Decide<'_, T, E>) -> Result<T, E> {
        let (mut attempt, mut confirmed, mut alone) = (1, false, false);
        loop {
            let draft = self.draft(alone).await;
            let decided = decide(draft.view());
            let writes = matches!(&decided, Ok((transaction, _)) if !transaction.changes.is_empty());
            if !writes && !confirmed {
                drop(draft);
                self.proposer.confirm().await.map_err(WriteError::from)?;
                confirmed = true;
                continue;
            }
            let (transaction, outcome) = decided?;
            match draft.commit(transaction).await {
                Ok(_) => return Ok(outcome),
                Err(error) if error.is_conflict() && attempt < ATTEMPTS_MAX => {
                    attempt += 1;
                    alone |= error.is_outdated();
                }
                Err(error) => return Err(error.into()),
            }
        }
    }
}
