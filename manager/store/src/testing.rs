//! A store without Raft, for tests of code that uses the store.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_runtime::Env;

use crate::proposer::{Command, ProposeError, Proposer};
use crate::store::Store;
pub use crate::visits::visits;
use crate::writer::StoreWriter;

/// Applies every command immediately, like the log of a single member.
#[derive(Debug)]
pub struct DirectProposer {
    store: Arc<Store>,
    index: Mutex<u64>,
}

impl DirectProposer {
    /// Creates an empty store and returns a writer to it.
    pub fn writer(env: Env) -> StoreWriter {
        Self::writer_to(Arc::default(), env)
    }

    /// Returns a writer to a store that has a state already.
    pub fn writer_to(store: Arc<Store>, env: Env) -> StoreWriter {
        let proposer =
            Arc::new(Self { store: Arc::clone(&store), index: Mutex::new(store.view().version()) });
        StoreWriter::new(store, proposer, env)
    }
}

#[boxed_async]
impl Proposer for DirectProposer {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        let mut index = self.index.lock();
        *index += 1;
        self.store.apply_all([(*index, command)]).into_iter().collect::<Result<(), _>>()?;
        Ok(*index)
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        Ok(())
    }
}
