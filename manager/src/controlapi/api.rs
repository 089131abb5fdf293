//! Gives users' requests access to the store.

use std::sync::Arc;

use skep_model::AuditResult;
use skep_runtime::Env;
use skep_store::{Store, StoreWriter, View};

use super::ControlError;
use crate::access::{Call, UserWriter, visible};

/// Reads and changes the cluster's state.
#[derive(Clone, Debug)]
pub struct ControlApi {
    pub(super) env: Env,
    pub(super) writer: UserWriter,
}

impl ControlApi {
    /// Creates an API that reads and writes through this writer.
    pub fn new(env: Env, writer: StoreWriter) -> Self {
        Self { writer: UserWriter::new(env.clone(), writer), env }
    }

    /// The same API with the rights of this call, whose writes are recorded under its caller's name.
    #[must_use]
    pub fn on_behalf_of(mut self, call: Option<Arc<Call>>) -> Self {
        self.writer.call = call;
        self
    }

    /// The whole state as known to this manager.
    pub fn view(&self) -> View {
        self.writer.unchecked.view()
    }

    /// The part of the state that the caller may see.
    pub fn visible(&self) -> View {
        match &self.writer.call {
            Some(call) if !call.caller.rights.is_root() => visible(&self.view(), &call.caller.rights),
            _ => self.view(),
        }
    }

    /// Adds a call that changes nothing in the store to the audit log.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn note(&self, result: AuditResult, detail: &str) -> Result<(), ControlError> {
        self.writer.note(result, detail).await
    }

    /// The time by this manager's clock.
    pub fn now(&self) -> skep_model::Timestamp {
        self.env.now()
    }

    /// The store, for watching changes.
    pub fn store(&self) -> &Arc<Store> {
        self.writer.unchecked.store()
    }
}
