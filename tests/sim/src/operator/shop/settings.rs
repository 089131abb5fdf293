//! What the operator has set stays until a command changes it.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{RevisionCause, RevisionOutcome, SUSPENDED_LABEL, Service, ServiceSpec};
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
            if is_removed_by_rollback(before, old) || is_removed_by_rollback(after, new) {
                continue;
            }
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
            let suspension =
                |it: &Service| (it.spec.labels.contains_key(SUSPENDED_LABEL), it.paused_routes.len());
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

/// Whether a rollback has removed the service, and it is only kept until its step has ended. It has no settings any more.
fn is_removed_by_rollback(view: &View, service: &Service) -> bool {
    let is_empty = service.spec.mode.replicas() == Some(0) && service.spec.routes.is_empty();
    let was_left_out = view.stack_revisions(SHOP).any(|revision| {
        matches!(revision.cause, RevisionCause::Rollback | RevisionCause::AutomaticRollback)
            && revision.service(&service.spec.name).is_none()
    });
    service.pruned.is_some() && is_empty && was_left_out
}
