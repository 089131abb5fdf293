//! The short names that services have in their project's directory.

use skep_client::{Client, Failure, Filters, Query};
use skep_model::StackSpec;
use skep_rest::{ContainerInspect, Service};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

use super::stack::ProjectFlags;

/// The label of a service with its `container_name`.
const CONTAINER_NAME_LABEL: &str = "skep.container-name";

/// A service of the project in this directory.
#[derive(Debug)]
pub struct ShortName {
    /// With the slot, if one was given.
    pub full: String,
    /// Whether it was named by its key in the file, rather than by its `container_name`.
    pub(crate) is_key: bool,
}

/// The service that `db`, `db.2` or a `container_name` stands for here. It wins over the start of an id, but not over the whole
/// name of a container or service.
pub async fn service_here(client: &Client, name: &str) -> Option<ShortName> {
    let found = in_project(name)?;
    let segment = Query::segment(name);
    let container = client.get::<ContainerInspect>(&format!("/containers/{segment}/json")).await;
    let is_taken = container.is_ok_and(|it| it.name.trim_start_matches('/') == name)
        || client.get::<Service>(&format!("/services/{segment}")).await.is_ok_and(|it| it.spec.name == name);
    (!is_taken).then_some(found)
}

fn in_project(name: &str) -> Option<ShortName> {
    let project = ProjectFlags::default().open(None).ok()?;
    let outline = project.file.outline(&project.name);
    let (without_slot, _) = split_slot(name);
    let is_key = outline.services.iter().any(|key| key == name || key == without_slot);
    let key = if is_key { name } else { outline.container_names.get(name)? };
    Some(ShortName { full: format!("{}_{key}", project.name), is_key })
}

/// The service and the slot of a name such as `db.2`.
pub(crate) fn split_slot(name: &str) -> (&str, Option<u32>) {
    match name.rsplit_once('.').map(|(service, slot)| (service, slot.parse())) {
        Some((service, Ok(slot))) => (service, Some(slot)),
        _ => (name, None),
    }
}

/// The full names for a command that also takes stacks. Without names, it means the project's stack.
///
/// # Errors
/// If there is neither a name nor a project.
pub(crate) async fn full_names(client: &Client, names: &[String]) -> Result<Vec<String>, Failure> {
    if names.is_empty() {
        let usage = "name a container, service or stack, or run this in the directory of a compose file";
        return Ok(vec![ProjectFlags::default().open(None).map_err(|_| Failure::Usage(usage))?.name]);
    }
    let mut all = Vec::new();
    for name in names {
        all.push(match Box::pin(service_here(client, name)).await {
            Some(ShortName { full, .. }) if of_stack(client, name).await.is_ok_and(|all| !all.is_empty()) => {
                output::warning(&format!(
                    "WARNING: {name} means the whole stack. For the service, write {full}."
                ));
                name.clone()
            }
            found => found.map_or_else(|| name.clone(), |found| found.full),
        });
    }
    Ok(all)
}

/// Labels services with their `container_name`, so that it finds them from any directory.
pub(crate) fn label_container_names(stack: &mut StackSpec, outline: &skep_compose::Outline) {
    for (name, key) in &outline.container_names {
        if let Some(spec) = stack.services.iter_mut().find(|it| it.name == format!("{}_{key}", stack.name)) {
            spec.labels.insert(CONTAINER_NAME_LABEL.into(), name.clone());
        }
    }
}

/// The service with this `container_name`.
///
/// # Errors
/// If several have it.
pub(crate) async fn by_container_name(client: &Client, name: &str) -> Result<Option<Service>, Failure> {
    let filters = Filters::default().with("label", &format!("{CONTAINER_NAME_LABEL}={name}"));
    let query = Query::new("/services").with_some("filters", filters.json().as_deref());
    // A worker knows no services.
    let mut found: Vec<Service> = client.get(query.as_str()).await.unwrap_or_default();
    if found.len() > 1 {
        let names: Vec<&str> = found.iter().map(|it| it.spec.name.as_str()).collect();
        return Err(Failure::Invalid(format!(
            "{name} is the container_name of {}: name one of them",
            names.join(" and ")
        )));
    }
    Ok(found.pop())
}
