//! Holds a service's new image back until the migration that comes with that image has succeeded, also without `depends_on`.

use skep_model::{Dependency, DependencyCondition, ReleaseCause, Service, ServiceId, ServiceSpec, TaskError};
use skep_store::View;

use super::dependencies::{unready_dependency, updated_at, was_rolled_back};
use crate::rollout::release::{depends_on, is_migration};

/// What the tasks of this spec version wait for. A first deployment does not wait: nothing says in which order it works.
pub(super) fn awaited_migration(view: &View, id: ServiceId, version: u64) -> Option<TaskError> {
    let service = view.service(id).filter(|service| service.spec_version == version)?;
    let spec = &service.spec;
    if service.releases.wanted.cause == ReleaseCause::Rollback
        || view.release(id, service.proven)?.spec.has_same_image(spec)
        || !spec.pre_start.is_empty()
        || view.service_tasks(id).any(|task| task.spec_version == version && task.is_assigned())
    {
        return None;
    }
    let mut migrations = view.stack_services(spec.stack()?);
    migrations.retain(|other| {
        other.pruned.is_none() && (!other.spec.pre_start.is_empty() || is_migration(view, &other.spec))
    });
    // What any migration needs must not wait for another one, or two could wait for each other.
    if migrations.iter().any(|other| other.id == id || depends_on(view, other, service)) {
        return None;
    }
    // `depends_on` has its own rules.
    let mut unnamed = migrations.iter().filter(|other| !depends_on(view, service, other));
    unnamed.find_map(|other| obstacle(view, service, other))
}

fn obstacle(view: &View, service: &Service, migrating: &Service) -> Option<TaskError> {
    let name = migrating.spec.name.clone();
    let deployed_at = updated_at(view, service.id, &service.spec);
    let has_its_image = |spec: &ServiceSpec| is_same_build(spec, &service.spec);
    if !has_its_image(&migrating.spec) {
        let has_left_it = view.service_releases(migrating.id).any(|release| has_its_image(&release.spec))
            && was_rolled_back(view, service.id, migrating, deployed_at);
        return has_left_it.then_some(TaskError::DependencyRolledBack { service: name });
    }
    if migrating.spec.pre_start.is_empty() {
        let condition = DependencyCondition::CompletedSuccessfully;
        let dependency = Dependency { service: name, condition, required: false };
        return unready_dependency(view, service.id, &dependency, deployed_at);
    }
    let goal = "finish its pre_start steps".into();
    migrating.awaited_steps().map(|_| TaskError::WaitingForDependency {
        service: name,
        new_release: true,
        goal,
    })
}

/// Services with the same `build` get one image under a name each.
fn is_same_build(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    let digest = |spec: &ServiceSpec| {
        spec.task.container.image.rsplit_once("sha256:").map(|(_, digest)| digest.to_owned())
    };
    one.has_same_image(other) || (digest(one).is_some() && digest(one) == digest(other))
}
