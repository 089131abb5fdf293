//! Finds the services that a node can no longer run once it has another role.

use skep_client::{Client, Failure, Filters, Query};
use skep_model::{Constraint, NodeProperty, ServiceSpec};
use skep_rest::{Node, Service, Task};

/// The services whose constraints exclude nodes with this role. Global ones are meant to follow the roles.
pub(super) async fn services_excluding(client: &Client, role: &str) -> Result<Vec<Service>, Failure> {
    let mut services = client.get::<Option<Vec<Service>>>("/services").await?.unwrap_or_default();
    services.retain(|service| {
        ServiceSpec::try_from(service.spec.clone()).is_ok_and(|spec| {
            !spec.mode.is_global() && spec.task.placement.constraints.iter().any(|text| excludes(text, role))
        })
    });
    Ok(services)
}

fn excludes(constraint: &str, role: &str) -> bool {
    constraint.parse::<Constraint>().is_ok_and(|constraint| {
        constraint.subject == NodeProperty::Role
            && constraint.value.eq_ignore_ascii_case(role) != constraint.equal
    })
}

/// Says which tasks the new role would stop.
pub(super) async fn role_warning(
    client: &Client,
    node: &Node,
    role: &str,
) -> Result<Option<String>, Failure> {
    if node.spec.role == role {
        return Ok(None);
    }
    let mut services = services_excluding(client, role).await?;
    let filters = Filters::default().with("node", &node.id).with("desired-state", "running").json();
    let tasks: Option<Vec<Task>> =
        client.get(Query::new("/tasks").with_some("filters", filters.as_deref()).as_str()).await?;
    services.retain(|service| tasks.iter().flatten().any(|task| task.service_id == service.id));
    if services.is_empty() {
        return Ok(None);
    }
    let warning = format!(
        "{} cannot run on a {role}. The tasks on {} stop, and stay down if their data is there or no other node fits.",
        Vec::from_iter(services.into_iter().map(|service| service.spec.name)).join(", "),
        node.description.hostname
    );
    Ok(Some(warning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_is_excluded_by_either_operator() {
        let constraints =
            ["node.role == worker", "node.role!=Manager", "node.role==manager", "node.labels.role==worker"];
        assert_eq!(constraints.map(|text| excludes(text, "manager")), [true, true, false, false]);
    }
}
