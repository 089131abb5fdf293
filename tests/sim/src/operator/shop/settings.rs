//! What the operator has set stays until a command changes it.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{RevisionCause, RevisionOutcome, Route, SUSPENDED_LABEL, Service, ServiceSpec};
use skep_store::View;

use super::file::{SHOP, image, is_good};

/// What only a command may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Deployment,
    Replicas,
    Suspension,
    Rollback,
    StoppedRun,
}

/// How long a command may take effect.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) effect: Effect,
    pub(super) until: Duration,
    /// The version of the state at its answer. If the leader dies then, the ledger sees it only after an election.
    pub(super) version: u64,
}

#[derive(Debug, Default)]
pub(super) struct Requests {
    /// By the number of the command.
    pub(super) given: BTreeMap<u64, Request>,
    /// The version of the state that the ledger has checked.
    pub(super) checked: u64,
}

impl Requests {
    pub(super) fn allow(&self, effect: Effect, now: Duration) -> bool {
        self.given.values().any(|it| it.effect == effect && (now <= it.until || self.checked < it.version))
    }

    pub(super) fn check(&self, before: &View, after: &View, now: Duration) -> Result<(), String> {
        for new in after.stack_services(SHOP) {
            let Some(old) = before.service(new.id) else { continue };
            let name = &new.spec.name;
            let undoes_scaling = image(&new.spec) == image(&old.spec) && self.allow(Effect::Rollback, now);
            // A deployment that is under way may set the file's replicas, and its failure brings back the operator's.
            let is_deploying = |view: &View| {
                view.stack_revisions(SHOP).any(|it| {
                    it.cause == RevisionCause::Deployment && it.outcome == RevisionOutcome::InProgress
                })
            };
            let deferred = old.releases.as_deref().filter(|it| it.deferred.is_some());
            let is_reset = deferred.is_some_and(|it| {
                let may_reset = is_deploying(before) || is_deploying(after) || is_good(&new.spec);
                new.spec.mode.replicas() == it.settings.replicas
                    || (may_reset && new.spec.mode.replicas() == it.replicas)
            });
            if old.spec.mode != new.spec.mode
                && !undoes_scaling
                && !is_reset
                && !self.allow(Effect::Replicas, now)
                && !self.allow(Effect::Deployment, now)
            {
                return Err(format!(
                    "replicas changed unasked: {name} from {:?} to {:?}",
                    old.spec.mode, new.spec.mode
                ));
            }
            // A route that a rollback removes has no maintenance page any more, as if its service were gone.
            let kept_routes =
                || new.routes().map(Route::name).filter(|name| old.routes().any(|it| it.name() == *name));
            let suspension = |it: &Service| {
                let paused = kept_routes().filter(|name| it.paused_routes.contains(name)).count();
                (it.spec.labels.contains_key(SUSPENDED_LABEL), paused)
            };
            if suspension(old) != suspension(new) && !self.allow(Effect::Suspension, now) {
                return Err(format!("suspension changed unasked: {name}"));
            }
            // Only a rotation that has not completed may be undone.
            let completed = before.release(old.id, old.proven).and_then(|proven| password(&proven.spec));
            if password(&new.spec) < completed {
                return Err(format!("rotation undone: {name} got an old password with {}", image(&new.spec)));
            }
        }
        Ok(())
    }
}

fn password(spec: &ServiceSpec) -> Option<u64> {
    spec.secrets().map(|secret| secret.version).next()
}
