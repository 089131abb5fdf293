//! The only way to change the store: [`StoreWriter`] checks changes and replicates them.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Transaction, limits};
use skep_runtime::Env;
use thiserror::Error;

use crate::proposer::{Command, ProposeError, Proposer};
use crate::refused::Refused;
use crate::store::Store;
use crate::view::View;

/// Maximum number of attempts of [`StoreWriter::change`] when other writes conflict.
const ATTEMPTS_MAX: u32 = 10;
/// Time between two checks in [`StoreWriter::until_calm`].
const CALM_LOOK: Duration = Duration::from_millis(50);
/// Maximum number of these checks, so that work goes on slowly if the strain lasts.
const CALM_LOOKS_MAX: u32 = 20;

/// Writes to the store through the replicated log.
#[derive(Clone)]
pub struct StoreWriter {
    store: Arc<Store>,
    proposer: Arc<dyn Proposer>,
    env: Env,
}

impl std::fmt::Debug for StoreWriter {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Door").finish_non_exhaustive()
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
            Self::Propose(ProposeError::Refused(Refused::Conflict { .. } | Refused::Missing { .. }))
        )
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

    /// Writes a transaction and returns the version at which it was applied. An empty transaction returns at
    /// once.
    ///
    /// # Errors
    /// If the transaction conflicts, is too large, or could not be replicated.
    pub async fn write(&self, transaction: Transaction) -> Result<u64, WriteError> {
        let view = self.store.view();
        if transaction.changes.is_empty() {
            return Ok(view.version());
        }
        let count = transaction.changes.len();
        if count > limits::TRANSACTION_CHANGES_MAX {
            return Err(WriteError::TooMany { count });
        }
        // Do not send a transaction through the log if it already conflicts here.
        view.check(&transaction)?;
        let command = Command { at: self.env.now(), transaction };
        Ok(self.proposer.propose(command).await?)
    }

    /// Calls `decide` on the current state and writes the result. If another write came in between, it
    /// decides again.
    ///
    /// Before it returns that nothing has to change, or an error from `decide`, it confirms that this store
    /// is up to date. Otherwise a manager that lags behind could answer from outdated state.
    ///
    /// # Errors
    /// The error from `decide`, or the reason why the write failed.
    pub async fn change<T, E: From<WriteError>>(
        &self,
        mut decide: impl FnMut(&View) -> Result<(Transaction, T), E>,
    ) -> Result<T, E> {
        let mut attempt = 1;
        let mut confirmed = false;
        loop {
            let decided = decide(&self.store.view());
            let writes = matches!(&decided, Ok((transaction, _)) if !transaction.changes.is_empty());
            if !writes && !confirmed {
                self.proposer.confirm().await.map_err(WriteError::from)?;
                confirmed = true;
                continue;
            }
            let (transaction, outcome) = decided?;
            match self.write(transaction).await {
                Ok(_) => return Ok(outcome),
                Err(error) if error.is_conflict() && attempt < ATTEMPTS_MAX => attempt += 1,
                Err(error) => return Err(error.into()),
            }
        }
    }
}
