//! Holds back a service that gets new code just before the service with its migration does.
//!
//! `docker stack deploy` sends the services of a file one by one, in no order, and does not say when it has finished. Once the other
//! service has its release too, `depends_on` holds this one back.

use std::time::Duration;

use skep_model::{DependencyCondition, ReleaseCause, Service, Timestamp};
use skep_store::View;

use crate::rollout::release::depends_on;
use crate::rounds::reconciler::Plan;

/// How long after the last change to its stack such a service waits. Docker's client asks a registry before each change.
const NEXT_SERVICE_WAIT: Duration = Duration::from_secs(10);

pub(super) fn awaits_migration(view: &View, service: &Service, now: Timestamp, plan: &mut Plan) -> bool {
    last_change_before_migration(view, service).is_some_and(|at| !plan.has_passed(at, NEXT_SERVICE_WAIT, now))
}

/// None unless the service alone has left an image that it shares with a service that it depends on, and a migration is among those.
fn last_change_before_migration(view: &View, service: &Service) -> Option<Timestamp> {
    let (spec, stack) = (&service.spec, service.spec.stack()?);
    if spec.depends_on.is_empty() || service.releases.wanted.cause != ReleaseCause::Update {
        return None;
    }
    let proven = &view.release(service.id, service.proven)?.spec;
    let deployment = view.stack_revisions(stack).rfind(|revision| revision.cause.sets_whole_stack());
    let deployed =
        deployment.and_then(|revision| view.release(service.id, revision.service(&spec.name)?.spec_version));
    let is_from_file = deployed.is_some_and(|release| release.spec.has_same_image(spec));
    let has_begun = view.wanted_tasks(service.id).any(|task| task.spec_version == service.spec_version);
    if spec.has_same_image(proven) || is_from_file || has_begun {
        return None;
    }
    let services = view.stack_services(stack);
    let needed = Vec::from_iter(services.iter().filter(|other| depends_on(view, service, other)));
    let mut dependencies = needed.iter().flat_map(|other| &other.spec.depends_on).chain(&spec.depends_on);
    let has_migration = needed.iter().any(|other| !other.spec.pre_start.is_empty())
        || dependencies.any(|dependency| dependency.condition == DependencyCondition::CompletedSuccessfully);
    if !has_migration || !needed.iter().any(|other| other.spec.has_same_image(proven)) {
        return None;
    }
    services.iter().filter_map(|own| Some(view.release(own.id, own.spec_version)?.meta.created_at)).max()
}
