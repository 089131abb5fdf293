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
            let deferred = old.releases.deferred.is_some().then_some(&old.releases);
            let is_reset = deferred.is_some_and(|it| {
                let may_reset = is_deploying(before) || is_deploying(after) || is_good(&new.spec);
                new.spec.mode.replicas() == it.settings.replicas
                    || (may_reset && new.spec.mode.replicas() == it.replicas)
            });
            if old.spec.mode != new.spec.mode
                && !rollback_adds_or_removes(before, after, old, new)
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
            let is_suspended = |it: &Service| it.spec.labels.contains_key(SUSPENDED_LABEL);
            let is_kept = is_suspended(old) == is_suspended(new) && keeps_maintenance(before, old, new);
            if !is_kept && !self.allow(Effect::Suspension, now) {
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

/// A maintenance page belongs to a URL, so a service that gets the URL gets the page too, and so does a path that is added below it.
fn keeps_maintenance(before: &View, old: &Service, new: &Service) -> bool {
    new.routes().all(|route| {
        let name = route.name();
        let was_paused = if old.routes().any(|own| own.has_same_name(route)) {
            old.paused_routes.contains(&name)
        } else {
            let others = before.stack_services(SHOP);
            let names = others.iter().flat_map(|other| other.routes()).map(Route::name);
            let nearest = names.filter(|above| name.starts_with(above)).max_by_key(String::len);
            nearest.is_some_and(|above| others.iter().any(|other| other.paused_routes.contains(&above)))
        };
        new.paused_routes.contains(&name) == was_paused
    })
}

fn password(spec: &ServiceSpec) -> Option<u64> {
    spec.secrets().map(|secret| secret.version).next()
}

/// Whether this very write is a rollback that removes the service or brings it back. One whose step is at work keeps its id
/// through both, but loses its replicas like any other.
fn rollback_adds_or_removes(before: &View, after: &View, old: &Service, new: &Service) -> bool {
    let mut rollbacks = after.stack_revisions(SHOP).filter(|revision| {
        matches!(revision.cause, RevisionCause::Rollback | RevisionCause::AutomaticRollback)
            && before.stack_revision(SHOP, revision.revision).is_none()
    });
    let is_emptied = |service: &Service| service.pruned.is_some() && service.spec.mode.replicas() == Some(0);
    rollbacks.any(|rollback| match rollback.service(&new.spec.name) {
        Some(_) => is_emptied(old) && new.pruned.is_none(),
        None => is_emptied(new),
    })
}
