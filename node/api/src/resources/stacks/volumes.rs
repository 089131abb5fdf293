//! Deletes the volumes of a removed stack on all nodes. Docker's API has no such calls.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use futures::{StreamExt, TryStreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::refusal::unavailable;
use skep_api_base::relay::reports::command;

use skep_manager::access::{Disposal, StackVolume};
use skep_manager::groups::Request;
use skep_model::{NodeId, NodeRole, limits};
use skep_rest::{StackVolumes, SwarmVolume};
use skep_store::View;

use crate::resources::volumes::reported::until_reported;

const PAUSE: Duration = Duration::from_millis(200);
const NODES_AT_ONCE: usize = 32;

/// `POST /stacks/{name}/volumes/remove`, and `/plan`, which says what that would do once the services are gone.
pub(crate) async fn remove<const IS_PLAN: bool>(
    api: Api,
    Path(stack): Path<String>,
    JsonBody(StackVolumes { names, services }): JsonBody<StackVolumes>,
) -> Result<Json<Vec<SwarmVolume>>, Refusal> {
    let disposal =
        Disposal { stack: &stack, names: &names, services: &services, is_confined: api.confined().is_some() };
    // Services of other stacks keep a volume too.
    let control = api.reading().await?.control;
    if !IS_PLAN && !names.is_empty() && disposal.volumes(&control.view(), false).is_ok() {
        let nodes: Vec<NodeId> = control.view().nodes().filter(|it| it.may_be_up()).map(|it| it.id).collect();
        let each = stream::iter(nodes).map(Ok);
        each.try_for_each_concurrent(NODES_AT_ONCE, |node| until_reported(&api, node, &names)).await?;
    }
    let view = control.view();
    let mut listed = Vec::new();
    for StackVolume { name, node: id, kept } in disposal.volumes(&view, IS_PLAN).map_err(Refusal::denied)? {
        let Some(node) = view.node(id) else {
            listed.extend(left_by_removed_node(&view, id, name, kept).map(|volume| (id, volume)));
            continue;
        };
        let hostname = node.description.hostname.clone();
        let operation = view.group_of(id, &name).and_then(|group| group.active());
        let obstacle = match operation {
            _ if !node.may_be_up() => {
                let is_manager = node.spec.role == NodeRole::Manager;
                let demotion = if is_manager { format!("skep node demote {id} && ") } else { String::new() };
                Some(format!(
                    "the node is down. If it is gone for good, remove it with \"{demotion}skep node rm {id}\""
                ))
            }
            operation => operation.map(|it| format!("a {} is in progress", it.kind)),
        };
        if let Some(obstacle) = obstacle.filter(|_| kept.is_none()) {
            let text = format!("volume {name} on {hostname} cannot be deleted now: {obstacle}");
            return Err(Refusal::new(StatusCode::CONFLICT, text));
        }
        let warning = kept.unwrap_or_default();
        listed.push((
            id,
            SwarmVolume { name, node_id: id.to_string(), hostname, warning, ..SwarmVolume::default() },
        ));
    }
    for (node, volume) in &mut listed {
        if IS_PLAN || !volume.warning.is_empty() {
            continue;
        }
        // Otherwise the next deployment would wait for the data of a removed node.
        let deleted = match view.node(*node) {
            Some(_) => delete(&api, *node, &volume.name).await,
            None => control
                .work_on_volume(*node, &volume.name, Request::GiveUp)
                .await
                .map(drop)
                .map_err(Refusal::from),
        };
        volume.warning = deleted.err().map(|refusal| refusal.message).unwrap_or_default();
    }
    Ok(Json(listed.into_iter().map(|(_, volume)| volume).collect()))
}

fn left_by_removed_node(
    view: &View,
    node: NodeId,
    name: String,
    kept: Option<String>,
) -> Option<SwarmVolume> {
    let (hostname, warning) =
        (view.volumes_named(&name, Some(node)).next()?.hostname.clone(), kept.unwrap_or_default());
    Some(SwarmVolume { name, node_id: node.to_string(), hostname, warning, ..SwarmVolume::default() })
}

/// Returns when the swarm has heard of it, so that the next deployment does not look for the data.
async fn delete(api: &Api, node: NodeId, name: &str) -> Result<(), Refusal> {
    skep_model::validate_volume_name("name", name).map_err(Refusal::malformed)?;
    let end = api.env.uptime() + limits::VOLUME_REPORT_WAIT;
    while let Err(refusal) = command(api, node, &format!("DELETE /volumes/{name}?force=1")).await {
        // A node removes the containers of a service a moment after their tasks have ended, and reconnects after each
        // deletion.
        if api.env.uptime() > end {
            return Err(refusal);
        }
        api.env.sleep(PAUSE).await;
    }
    while api.managing()?.control.view().node(node).is_some_and(|node| node.has_volume(name)) {
        if api.env.uptime() > end {
            return Err(unavailable("the node has not confirmed the deletion"));
        }
        api.env.sleep(PAUSE).await;
    }
    Ok(())
}
