//! Gives users' requests access to the store.

use skep_runtime::Env;
use skep_store::{Store, StoreWriter, View};

/// Reads and changes the cluster's state.
#[derive(Clone, Debug)]
pub struct ControlApi {
    pub(super) env: Env,
    pub(super) writer: StoreWriter,
}

impl ControlApi {
    /// Creates an API that reads and writes through this writer.
    pub fn new(env: Env, writer: StoreWriter) -> Self {
        Self { env, writer }
    }

    /// The state as known to this manager.
    pub fn view(&self) -> View {
        self.writer.view()
    }

    /// The time by this manager's clock.
    pub fn now(&self) -> skep_model::Timestamp {
        self.env.now()
    }

    /// The store, for watching changes.
    pub fn store(&self) -> &std::sync::Arc<Store> {
        self.writer.store()
    }
}
