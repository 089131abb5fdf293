//! Keeps the data format until all nodes are healthy, with a label on the managers that new leaders respect.
//!
//! Old versions announce no restart, so their swarms also get a slow heartbeat for the time. The label's value is then the
//! heartbeat from before, in nanoseconds.

use std::time::Duration;

use serde_json::Value;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Node;

use crate::commands::hosts::{Members, patiently};
use crate::commands::node::change;

const LABEL: &str = skep_model::Node::UPGRADE_LABEL;
/// The first version that announces restarts, and waits for them.
const ANNOUNCING: &str = "0.5.0";
/// With this heartbeat, a restart may take 40 s.
const SLOW: Duration = Duration::from_secs(20);
const HEARTBEAT: &str = "/Spec/Dispatcher/HeartbeatPeriod";

pub(super) fn is_on(node: &Node) -> bool {
    node.spec.labels.contains_key(LABEL)
}

pub(super) async fn begin(members: &Members) -> Result<(), Failure> {
    let mut former = None;
    repeat(async || {
        let (manager, nodes) = members.manager().await?;
        let is_old =
            |node: &Node| skep_model::version::is_older(&node.description.engine.engine_version, ANNOUNCING);
        let present = manager.get::<Value>("/swarm").await?.pointer(HEARTBEAT).and_then(Value::as_u64);
        let is_too_quick = |nanos: &u64| nodes.iter().any(is_old) && Duration::from_nanos(*nanos) < SLOW;
        former = present.filter(is_too_quick).or_else(|| noted(&nodes));
        label(manager, &nodes, Some(former.map(|nanos| nanos.to_string()).unwrap_or_default())).await?;
        if former.is_some() { set_heartbeat(manager, SLOW).await } else { Ok(()) }
    })
    .await?;
    // Nodes learn of it with their next heartbeat.
    tokio::time::sleep(former.map_or(Duration::ZERO, |nanos| Duration::from_nanos(nanos) * 2)).await;
    Ok(())
}

/// Restores the heartbeat. With `release`, the format may change.
pub(super) async fn end(members: &Members, release: bool) -> Result<(), Failure> {
    repeat(async || {
        let (manager, nodes) = members.manager().await?;
        if let Some(nanos) = noted(&nodes) {
            set_heartbeat(manager, Duration::from_nanos(nanos)).await?;
        }
        label(manager, &nodes, (!release).then(String::new)).await
    })
    .await
}

fn noted(nodes: &[Node]) -> Option<u64> {
    nodes.iter().find_map(|node| node.spec.labels.get(LABEL)?.parse().ok())
}

async fn label(manager: &Client, nodes: &[Node], value: Option<String>) -> Result<(), Failure> {
    for node in nodes.iter().filter(|node| is_on(node) || node.manager_status.is_some()) {
        change(manager, &node.id, |spec| match value.clone() {
            Some(value) => drop(spec.labels.insert(LABEL.to_owned(), value)),
            None => drop(spec.labels.remove(LABEL)),
        })
        .await?;
    }
    Ok(())
}

/// The spec goes back as it came, so that it has no field that the manager's version does not know.
async fn set_heartbeat(manager: &Client, period: Duration) -> Result<(), Failure> {
    let mut swarm: Value = manager.get("/swarm").await?;
    if let Some(own) = swarm.pointer_mut(HEARTBEAT) {
        *own = u64::try_from(period.as_nanos()).unwrap_or(u64::MAX).into();
    }
    let version = swarm.pointer("/Version/Index").map(Value::to_string).unwrap_or_default();
    let _: Nothing = manager
        .post(Query::new("/swarm/update").with("version", version).as_str(), &swarm.get("Spec"))
        .await?;
    Ok(())
}

async fn repeat(work: impl AsyncFnMut() -> Result<(), Failure>) -> Result<(), Failure> {
    patiently(work).await.map_err(|reason| {
        Failure::operation(format!("cannot change the label {LABEL} or the heartbeat"), reason)
    })
}
