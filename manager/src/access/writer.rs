//! Writes on behalf of a caller.

use std::sync::Arc;

use skep_model::{AuditResult, Change, Transaction, limits};
use skep_runtime::Env;
use skep_store::{Command, Decide, StoreWriter, View, WriteError};

use super::ControlError;
use super::{Call, audit, guard, takeover};

/// Checks each write against the caller's rights, and adds its audit entry.
#[derive(Clone, Debug)]
pub(crate) struct UserWriter {
    env: Env,
    /// For what the swarm does by itself, although a request set it off.
    pub(crate) unchecked: StoreWriter,
    /// None if no request is behind the writes.
    pub(crate) call: Option<Arc<Call>>,
}

impl UserWriter {
    pub(crate) fn new(env: Env, unchecked: StoreWriter) -> Self {
        Self { env, unchecked, call: None }
    }

    /// Like [`StoreWriter::change`]. The credential is among what the write has read, so a write that comes after its
    /// removal in the log is refused by every manager.
    pub(crate) async fn change<T>(
        &self,
        mut decide: impl FnMut(&View) -> Result<(Transaction, T), ControlError> + Send,
    ) -> Result<T, ControlError> {
        self.change_with(&mut decide).await
    }

    /// Compiled once for each type of result, not for each caller.
    async fn change_with<T>(&self, decide: &mut Decide<'_, T, ControlError>) -> Result<T, ControlError> {
        let Some(call) = &self.call else { return self.unchecked.change(decide).await };
        let (now, random) = (self.env.now(), self.env.random().number());
        let admitted = |view: &View| {
            let (mut transaction, outcome) = decide(view)?;
            let claims = self.check(view, &transaction)?;
            let is_recorded = !transaction.changes.is_empty();
            if is_recorded {
                let entry = audit::of_change(view, call, &transaction.changes, now, random);
                audit::sign_revisions(&mut transaction.changes, &call.caller.name);
                // A claim includes what the transaction changes in the same object.
                transaction.changes.retain(|change| claims.iter().all(|claim| claim.key() != change.key()));
                transaction.changes.extend(claims.into_iter().chain([Change::Create(entry.into())]));
            }
            Ok::<_, ControlError>((transaction, (outcome, is_recorded)))
        };
        let (outcome, is_recorded) = self.unchecked.change(admitted).await?;
        if is_recorded {
            call.mark_recorded();
        }
        Ok(outcome)
    }

    /// Refuses for a plan whatever a write of this transaction would be refused for.
    pub(crate) fn check_plan(&self, view: &View, transaction: &Transaction) -> Result<(), ControlError> {
        self.check(view, transaction)?;
        let command =
            Command { at: self.env.now(), transaction: transaction.clone(), reads: Default::default() };
        crate::consensus::proposer::encoded(self.unchecked.store(), command).map_err(WriteError::Propose)?;
        Ok(())
    }

    /// Whether the caller may write this. Returns the changes that record what its stacks own from then on.
    pub(crate) fn check(&self, view: &View, transaction: &Transaction) -> Result<Vec<Change>, ControlError> {
        let Some(call) = &self.call else { return Ok(Vec::new()) };
        let is_gone = |id| view.credential(id).is_none_or(|known| known.has_expired(self.env.now()));
        if call.caller.credential.is_some_and(is_gone) {
            return Err(ControlError::Denied(format!("{} was removed or has expired", call.caller.name)));
        }
        let claims = match call.caller.rights.is_root() {
            true => Vec::new(),
            false => guard::admit(view, &transaction.changes, call).map_err(ControlError::Denied)?,
        };
        takeover::check(view, &transaction.changes).map_err(ControlError::Precondition)?;
        // The store refuses this too, but a plan never gets there. One more change is the audit entry.
        let count = transaction.changes.len() + claims.len() + 1;
        if count > limits::TRANSACTION_CHANGES_MAX {
            return Err(WriteError::TooMany { count }.into());
        }
        Ok(claims)
    }

    /// Writes an audit entry for a request that changes nothing in the store.
    pub(crate) async fn note(&self, result: AuditResult, detail: &str) -> Result<(), ControlError> {
        let Some(call) = &self.call else {
            return Ok(());
        };
        let entry = audit::entry(call, result, detail, self.env.now(), self.env.random().number());
        let write = |_: &View| {
            Ok::<_, ControlError>((Transaction { changes: vec![Change::Create(entry.clone().into())] }, ()))
        };
        self.unchecked.change(write).await.inspect(|()| call.mark_recorded())
    }
}
