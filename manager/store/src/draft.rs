//! One attempt at a write: the view on which it is decided, and its turn among the other writes.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Kind, Transaction, limits};
use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard};

use crate::proposer::Command;
use crate::reads::View;
use crate::writer::{StoreWriter, WriteError};

/// How long a write waits for its turn. Others may hang because there is no majority.
const TURN_WAIT: Duration = Duration::from_secs(1);

/// Writes go on side by side. One that others have made outdated tries again alone, so that they cannot do so forever.
/// This only makes it succeed sooner: whether it may commit is decided when it is applied.
#[derive(Debug, Default)]
pub struct Turn {
    _shared: Option<OwnedRwLockReadGuard<()>>,
    _alone: Option<OwnedRwLockWriteGuard<()>>,
}

/// A write that is being decided.
#[derive(Debug)]
pub struct Draft<'a> {
    writer: &'a StoreWriter,
    view: View,
    turn: Turn,
}

impl StoreWriter {
    /// Waits until no write of this manager needs to be alone. The leader also asks this for forwarded writes.
    pub async fn turn(&self) -> Turn {
        let turns = || Arc::clone(&self.store().turns);
        let shared = match turns().try_read_owned() {
            Ok(shared) => Some(shared),
            Err(_) => Box::pin(self.env.timeout(TURN_WAIT, turns().read_owned())).await.ok(),
        };
        Turn { _shared: shared, _alone: None }
    }

    /// Begins a write; `alone` if the last attempt was outdated.
    pub async fn draft(&self, alone: bool) -> Draft<'_> {
        let turn = if alone {
            let turns = Arc::clone(&self.store().turns);
            Turn {
                _shared: None,
                _alone: Box::pin(self.env.timeout(TURN_WAIT, turns.write_owned())).await.ok(),
            }
        } else {
            self.turn().await
        };
        Draft { writer: self, view: self.view().noting(), turn }
    }
}

impl Draft<'_> {
    /// The state to decide on.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Writes the transaction, and returns the version at which it was applied. An empty one returns at once.
    ///
    /// # Errors
    /// If something that was read from the view has changed, or the transaction is too large or could not be replicated.
    pub async fn commit(self, transaction: Transaction) -> Result<u64, WriteError> {
        let Self { writer, view, turn: _turn } = self;
        // An audit entry must not make a change too large that fits without it.
        let count =
            transaction.changes.iter().filter(|change| change.key().kind() != Kind::AuditEntry).count();
        if transaction.changes.is_empty() {
            return Ok(view.version());
        }
        if count > limits::TRANSACTION_CHANGES_MAX {
            return Err(WriteError::TooMany { count });
        }
        let reads = view.reads(&transaction);
        // An old view keeps what later commits replace in memory.
        drop(view);
        // Do not send a transaction through the log if it already conflicts here.
        writer.view().check_with(&transaction, &reads)?;
        Ok(writer.proposer.propose(Command { at: writer.env.now(), transaction, reads }).await?)
    }
}
