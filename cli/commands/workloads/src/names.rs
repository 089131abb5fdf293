//! Finds what a name means. People name a container, a task or a service without saying which it is.

use skep_client::{Client, Failure, Query};
use skep_rest::{ContainerInspect, ErrorCode, Service, Task};
use skep_terminal::stack_services::of_stack;

use super::service::exec::running_task;

/// What a name stands for.
pub(crate) enum NamedObject {
    /// A container of this node.
    Container(Box<ContainerInspect>),
    /// A task on any node.
    Task(Box<Task>),
    Service(Box<Service>),
    /// The services of a stack.
    Stack(Vec<Service>),
}

/// Looks up a name or the start of an id, in this order: a container of this node, a task (also as
/// `SERVICE.SLOT`), a service, a stack, a `container_name`. A whole name wins over an id that starts the same way.
///
/// # Errors
/// If there is nothing with this name, or several things.
pub(crate) async fn find(client: &Client, name: &str) -> Result<NamedObject, Failure> {
    let segment = Query::segment(name);
    let container = match client.get::<Box<ContainerInspect>>(&format!("/containers/{segment}/json")).await {
        Ok(own) if !may_start_id(name) || own.name.trim_start_matches('/') == name => {
            return Ok(NamedObject::Container(own));
        }
        Err(failure) if !failure.is_not_found() && !may_start_id(name) => return Err(failure),
        other => other,
    };
    let service = match client.get::<Box<Service>>(&format!("/services/{segment}")).await {
        Ok(service) if service.spec.name == name => return Ok(NamedObject::Service(service)),
        // Each further question would wait for a leader again.
        Err(no_quorum @ Failure::Daemon { code: ErrorCode::NoQuorum | ErrorCode::Unavailable, .. }) => {
            return container.map(NamedObject::Container).map_err(|_| no_quorum);
        }
        other => other,
    };
    if let Ok(services) = of_stack(client, name).await
        && !services.is_empty()
    {
        return Ok(NamedObject::Stack(services));
    }
    if let Some(service) = super::project_names::by_container_name(client, name).await? {
        return Ok(NamedObject::Service(Box::new(service)));
    }
    let missing = match container {
        Err(failure) if failure.is_not_found() => failure,
        other => return other.map(NamedObject::Container),
    };
    match (client.get(&format!("/tasks/{segment}")).await, service) {
        (Ok(task), _) => Ok(NamedObject::Task(task)),
        (Err(_), Ok(service)) => Ok(NamedObject::Service(service)),
        (Err(ambiguous @ Failure::Daemon { status: 400, .. }), _)
        | (_, Err(ambiguous @ Failure::Daemon { status: 400, .. })) => Err(ambiguous),
        // A worker, or a node outside a swarm, knows only its containers (503).
        (Err(failure), _)
            if !failure.is_not_found() && !matches!(failure, Failure::Daemon { status: 503, .. }) =>
        {
            Err(failure)
        }
        _ => Err(missing),
    }
}

/// Whether a name, such as `db`, can by chance be the start of a container's id.
pub(crate) fn may_start_id(name: &str) -> bool {
    name.len() < 12 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The container of this node that a name means: its own name or id, or a task that runs here.
///
/// # Errors
/// If there is none. A task on another node is named with that node.
pub(crate) async fn on_this_node(client: &Client, name: &str) -> Result<String, Failure> {
    let missing = match find(client, name).await? {
        NamedObject::Container(container) => return Ok(container.id),
        NamedObject::Service(_) => {
            "is a service: name one of its tasks, as 'skep service ps' shows them".to_owned()
        }
        NamedObject::Stack(_) => "is a stack: name one of its containers, as 'skep ps' shows them".to_owned(),
        NamedObject::Task(task) => {
            let container =
                task.status.container_status.map(|status| status.container_id).unwrap_or_default();
            let path = format!("/containers/{container}/json");
            if !container.is_empty()
                && let Ok(found) = client.get::<ContainerInspect>(&path).await
            {
                return Ok(found.id);
            }
            format!("has no container here: it belongs to node {}, so run this there", task.node_id)
        }
    };
    Err(Failure::Invalid(format!("{name} {missing}")))
}

/// The task that a name means: a running one of a service, the one in `SERVICE.SLOT`, or the one with this id.
///
/// # Errors
/// If there is none, or the daemon is not a manager.
pub async fn task_named(client: &Client, name: &str) -> Result<Task, Failure> {
    let task = async |name: &str| client.get::<Task>(&format!("/tasks/{}", Query::segment(name))).await;
    let service = super::service::one(client, name).await;
    // A service's own name wins over a task whose id starts the same way.
    if !service.as_ref().is_ok_and(|service| service.spec.name == name) {
        match task(name).await {
            // For SERVICE.SLOT, the error about the task is the useful one.
            Err(failure) if failure.is_not_found() && (service.is_ok() || !name.contains('.')) => {}
            found => return found,
        }
    }
    task(&running_task(client, &service?, None).await?).await
}
