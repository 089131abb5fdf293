//! Waits until the tasks of removed services are gone.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{Node, Task};

use super::retry;
use super::tasks::has_ended;
use super::wait::POLL_PERIOD;
use crate::output;

/// Waits until none of these tasks runs any more.
///
/// # Errors
/// `TimedOut` with the number of tasks left.
pub async fn gone(client: &Client, tasks: &Filters, timeout: Duration) -> Result<(), Failure> {
    let deadline = Instant::now() + timeout;
    let query = Query::new("/tasks").with_some("filters", tasks.json().as_deref());
    let mut settled = BTreeSet::new();
    loop {
        let tasks = retry::get::<Option<Vec<Task>>>(client, query.as_str()).await?.unwrap_or_default();
        let left = tasks.iter().filter(|task| !has_ended(task)).count();
        if left == 0 {
            return Ok(());
        }
        // A removed service's id is never used again.
        if let Some(wanted) = tasks.iter().find(|task| task.desired_state == "running")
            && let Ok(service) =
                client.get::<skep_rest::Service>(&format!("/services/{}", wanted.service_id)).await
        {
            // Scripts know this case by the exit code of the timeout that would follow.
            return Err(Failure::TimedOut(format!(
                "service {} has been deployed again meanwhile, and keeps running",
                service.spec.name
            )));
        }
        let unreachable = tasks.iter().filter(|task| !task.status.contact_lost_at.is_empty());
        let absent = BTreeSet::from_iter(unreachable.map(|task| task.node_id.as_str()));
        for id in &absent {
            if !settled.contains(*id) && warn_if_down(client, id).await {
                settled.insert((*id).to_owned());
            }
        }
        if Instant::now() >= deadline {
            let things = if left == 1 { "1 task is".to_owned() } else { format!("{left} tasks are") };
            let reason = why_not_gone(client, &absent).await;
            return Err(Failure::TimedOut(format!(
                "{things} not gone after {} s; {reason}",
                timeout.as_secs()
            )));
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

/// Returns whether there is no need to ask again: the user has been told, or may not see nodes.
async fn warn_if_down(client: &Client, id: &str) -> bool {
    let Ok(node) = client.get::<Node>(&format!("/nodes/{id}")).await else { return true };
    if node.status.state != "down" {
        return false;
    }
    let demotion =
        if node.spec.role == "manager" { format!("skep node demote {id} && ") } else { String::new() };
    output::warning(&format!(
        "WARNING: {} is down, so its tasks cannot be stopped until it returns. If it is gone for good: {demotion}skep node rm {id}",
        node.description.hostname
    ));
    true
}

/// `absent` has the ids of the nodes that cannot be told to stop their tasks.
async fn why_not_gone(client: &Client, absent: &BTreeSet<&str>) -> String {
    if absent.is_empty() {
        return "they are still being stopped: skep ps shows them".to_owned();
    }
    let mut names = Vec::new();
    for id in absent {
        let node = client.get::<Node>(&format!("/nodes/{id}")).await;
        names.push(node.map_or_else(|_| format!("node {id}"), |node| node.description.hostname));
    }
    format!("the managers have no contact with {}: see \"skep doctor\"", names.join(", "))
}

#[cfg(test)]
mod tests {
    use axum::routing::get;

    use super::*;

    /// The error of a removal that does not wait.
    async fn timed_out(daemon: axum::Router) -> String {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("s");
        tokio::spawn(axum::serve(tokio::net::UnixListener::bind(&socket).unwrap(), daemon).into_future());
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        match gone(&client, &Filters::default(), Duration::ZERO).await {
            Err(Failure::TimedOut(text)) => text,
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn a_user_who_may_not_see_nodes_is_told_of_the_lost_contact() {
        let tasks =
            r#"[{"NodeID": "n1", "Status": {"State": "running", "ContactLostAt": "2026-01-01T00:00:00Z"}}]"#;
        let daemon = axum::Router::new()
            .route("/{version}/tasks", get(tasks))
            .route("/{version}/nodes/n1", get(axum::http::StatusCode::FORBIDDEN));
        let text = timed_out(daemon).await;
        assert!(text.contains("no contact with node n1"), "{text}");
    }

    #[tokio::test]
    async fn a_removal_ends_if_the_stack_is_deployed_again() {
        let daemon = axum::Router::new()
            .route(
                "/{version}/tasks",
                get(r#"[{"ServiceID": "new", "DesiredState": "running", "Status": {"State": "running"}}]"#),
            )
            .route("/{version}/services/new", get(r#"{"Spec": {"Name": "web"}}"#));
        let text = timed_out(daemon).await;
        assert!(text.contains("web has been deployed again"), "{text}");
    }
}
