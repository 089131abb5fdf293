//! Keeps a database that was renamed in its file from starting beside its former self.
//!
//! A lock file does not protect its data: PostgreSQL's names a process, which is not found from another container.

use skep_client::{Client, Failure};
use skep_model::{DependencyCondition, ImageName, ServiceSpec, StackSpec};
use skep_terminal::stack_services::of_stack;

use super::Deployment;
use super::moved_tags::is_needed;
use super::stored_data::share_data;

/// As for moved tags, a database is a service with data that another one depends on. Others may well share their files, and
/// only get the daemon's warning.
pub(super) async fn refuse(
    client: &Client,
    deployment: &Deployment,
    stack: &StackSpec,
) -> Result<(), Failure> {
    let declared = &deployment.selection.declared;
    let is_database = |spec: &&ServiceSpec| is_needed(declared, &spec.name) && !is_migration(declared, spec);
    let mut databases: Vec<&ServiceSpec> = stack.services.iter().filter(is_database).collect();
    if deployment.prune || databases.is_empty() {
        return Ok(());
    }
    let deployed = of_stack(client, &stack.name).await?;
    databases.retain(|spec| deployed.iter().all(|service| service.spec.name != spec.name));
    let orphans =
        deployed.into_iter().filter(|service| declared.iter().all(|spec| spec.name != service.spec.name));
    for old in orphans.filter_map(|service| ServiceSpec::try_from(service.spec).ok()) {
        if let Some(new) = databases.iter().find(|new| is_second_instance(&old, new)) {
            return Err(Failure::Invalid(format!(
                "service {0} would run the same program on the same data as {1}, which is no longer in the file but still runs. \
                 That corrupts a database. If you have renamed it, deploy the whole project with --prune, or first run: skep \
                 service rm {1}",
                new.name, old.name
            )));
        }
    }
    Ok(())
}

fn is_second_instance(old: &ServiceSpec, new: &ServiceSpec) -> bool {
    let [old_program, new_program] = [old, new].map(|spec| {
        let container = &spec.task.container;
        let image = ImageName::split(&container.image);
        (image.repository, image.tag, &container.entrypoint, &container.command)
    });
    let both_run = [old, new].iter().all(|spec| spec.mode.replicas() == Some(1) && !spec.mode.is_job());
    both_run && old_program == new_program && share_data(old, new)
}

fn is_migration(declared: &[ServiceSpec], spec: &ServiceSpec) -> bool {
    let mut dependencies = declared.iter().flat_map(|other| &other.depends_on);
    dependencies.any(|entry| {
        entry.service == spec.name && entry.condition == DependencyCondition::CompletedSuccessfully
    })
}
