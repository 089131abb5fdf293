//! Carries out intents, or only says what they would do.

use skep_intent::{Context, Decision, Intent, decide};
use skep_model::{Timestamp, Transaction};
use skep_store::View;

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Decides the intent and writes its changes, in one transaction.
    ///
    /// # Errors
    /// If it is not possible, the caller may not do it, or a finding needs a consent that is not among `consents`.
    pub async fn carry_out<I: Intent>(
        &self,
        intent: &I,
        consents: &[String],
    ) -> Result<Decision<I::Outcome>, ControlError> {
        let context = self.context(self.env.now());
        self.writer
            .change(|view| {
                let decision = decide(view, intent, context)?;
                let transaction = Transaction { changes: decision.changes.clone() };
                let refused = decision.without_consent(consents);
                if refused.is_empty() {
                    return Ok((transaction, decision));
                }
                // Nobody is asked to consent to what they may not do.
                self.writer.check(view, &transaction)?;
                Err(ControlError::NeedsConsent(refused))
            })
            .await
    }

    /// What [`Self::carry_out`] would do to this view, with all the consents that it needs. Nothing is changed.
    ///
    /// # Errors
    /// If it would be refused in spite of those.
    pub fn dry_run<I: Intent>(&self, view: &View, intent: &I) -> Result<Decision<I::Outcome>, ControlError> {
        let decision = decide(view, intent, self.context(self.env.now()))?;
        self.writer.check_plan(view, &Transaction { changes: decision.changes.clone() })?;
        Ok(decision)
    }

    pub(super) fn context(&self, now: Timestamp) -> Context<'_> {
        Context { caller: self.writer.call.as_ref().map(|call| &call.caller), now }
    }
}
