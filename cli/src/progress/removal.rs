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
pub(crate) async fn gone(client: &Client, tasks: &Filters, timeout: Duration) -> Result<(), Failure> {
    let deadline = Instant::now() + timeout;
    let query = Query::new("/tasks").with_some("filters", tasks.json().as_deref());
    let mut told = BTreeSet::new();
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
        let absent = absent_nodes(client, &tasks).await;
        for node in absent.iter().filter(|node| node.status.state == "down") {
            if told.insert(node.id.clone()) {
                output::warning(&format!(
                    "WARNING: {} is down, so its tasks cannot be stopped until it returns. If it is gone for good: skep node rm {}",
                    node.description.hostname, node.id
                ));
            }
        }
        if Instant::now() >= deadline {
            let things = if left == 1 { "1 task is".to_owned() } else { format!("{left} tasks are") };
            let hosts =
                Vec::from_iter(absent.iter().map(|node| node.description.hostname.as_str())).join(", ");
            let reason = if hosts.is_empty() {
                "they are still being stopped: skep ps shows them".to_owned()
            } else {
                format!("the managers have no contact with {hosts}: see \"skep doctor\"")
            };
            return Err(Failure::TimedOut(format!(
                "{things} not gone after {} s; {reason}",
                timeout.as_secs()
            )));
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

/// The nodes that cannot be told to stop their tasks. A user who may not see nodes gets none.
async fn absent_nodes(client: &Client, tasks: &[Task]) -> Vec<Node> {
    let unreachable = tasks.iter().filter(|task| !task.status.contact_lost_at.is_empty());
    let mut nodes = Vec::new();
    for id in BTreeSet::from_iter(unreachable.map(|task| &task.node_id)) {
        nodes.extend(client.get::<Node>(&format!("/nodes/{id}")).await.ok());
    }
    nodes
}

#[cfg(test)]
mod tests {
    use axum::routing::get;

    use super::*;

    #[tokio::test]
    async fn a_removal_ends_if_the_stack_is_deployed_again() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("s");
        let daemon = axum::Router::new()
            .route(
                "/{version}/tasks",
                get(r#"[{"ServiceID": "new", "DesiredState": "running", "Status": {"State": "running"}}]"#),
            )
            .route("/{version}/services/new", get(r#"{"Spec": {"Name": "web"}}"#));
        tokio::spawn(axum::serve(tokio::net::UnixListener::bind(&socket).unwrap(), daemon).into_future());
        let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
        let outcome = gone(&client, &Filters::default(), Duration::ZERO).await;
        assert!(
            matches!(&outcome, Err(Failure::TimedOut(text)) if text.contains("web has been deployed again")),
            "{outcome:?}"
        );
    }
}
