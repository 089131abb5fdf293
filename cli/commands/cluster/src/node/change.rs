//! Looks up nodes and changes their specs.

use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::{ChangePlan, Info, Node, NodeSpec};

/// The id of a node given by name or id; `self` means this node.
pub(super) async fn resolve(client: &Client, name: &str) -> Result<String, Failure> {
    if name == "self" {
        let id = client.get::<Info>("/info").await?.swarm.node_id;
        return Ok(client.replaced_node_id().map_or(id, str::to_owned));
    }
    let node: Node = client.get(&format!("/nodes/{}", Query::segment(name))).await?;
    Ok(node.id)
}

/// Applies a change to a node's current spec.
pub async fn change(client: &Client, name: &str, change: impl FnOnce(&mut NodeSpec)) -> Result<(), Failure> {
    let (path, spec) = update(client, name, change).await?;
    client.post::<Nothing>(&path, &spec).await.map(drop)
}

/// What that would do.
pub(super) async fn plan(
    client: &Client,
    name: &str,
    change: impl FnOnce(&mut NodeSpec),
) -> Result<ChangePlan, Failure> {
    let (path, spec) = update(client, name, change).await?;
    client.post(&format!("/plan{path}"), &spec).await
}

async fn update(
    client: &Client,
    name: &str,
    change: impl FnOnce(&mut NodeSpec),
) -> Result<(String, NodeSpec), Failure> {
    let Node { id, version, mut spec, .. } = find(client, name).await?;
    change(&mut spec);
    Ok((format!("/nodes/{id}/update?version={}", version.index), spec))
}

/// The node with this id or host name, or `self`.
pub(super) async fn find(client: &Client, name: &str) -> Result<Node, Failure> {
    client.get(&format!("/nodes/{}", resolve(client, name).await?)).await
}
