//! Ends the trial of a canary.

use skep_model::{CanaryState, Change, Service};

/// Fails a service's canary, if it has one. The updater rolls it back, so the caller changes no spec.
pub(crate) fn reject_canary(service: &Service) -> Option<Change> {
    end_trial(service, CanaryState::Failed, "a user rejected the canary")
}

/// The change that gives a canary its verdict; none if the service has no canary on trial.
pub fn end_trial(service: &Service, verdict: CanaryState, why: &str) -> Option<Change> {
    let trial = service.update.as_deref().filter(|update| update.is_trial())?;
    let mut update = trial.with_canary(verdict, why.into());
    update.held = false;
    let next = Service { update: Some(Box::new(update)), ..service.clone() };
    Some(Change::Update(next.into()))
}
