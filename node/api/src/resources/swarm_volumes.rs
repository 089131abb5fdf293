//! Lists the volumes of all nodes.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use skep_model::{Node, Volume};
use skep_rest::SwarmVolume;
use skep_store::View;

use crate::api::Api;
use crate::refusal::Refusal;

/// `GET /swarm/volumes`: the named volumes that nodes have reported, and who has written them.
pub(crate) async fn list(State(api): State<Api>) -> Result<Json<Vec<SwarmVolume>>, Refusal> {
    let view = api.reading().await?.view();
    let reported =
        view.nodes().flat_map(|node| node.description.volumes.iter().map(move |name| (node, name)));
    let unrecorded = reported.filter(|(node, name)| view.volumes_named(name, Some(node.id)).next().is_none());
    let global = view.services().filter(|service| service.spec.mode.is_global());
    let global: BTreeMap<String, &str> = global
        .flat_map(|own| {
            own.spec.binding_volumes(own.id, 0).into_iter().map(|name| (name, &own.spec.name[..]))
        })
        .collect();
    let all = view
        .volumes()
        .map(|record| recorded(&view, record))
        .chain(unrecorded.map(|(node, name)| on(node, name, global.get(name).copied())));
    Ok(Json(all.collect()))
}

/// A volume without a record. Global services need none, because their tasks never change nodes.
fn on(node: &Node, name: &str, global: Option<&str>) -> SwarmVolume {
    SwarmVolume {
        name: name.to_owned(),
        node_id: node.id.to_string(),
        hostname: node.description.hostname.clone(),
        node_state: node.status.state.to_string(),
        service: global.unwrap_or_default().to_owned(),
        in_use: global.is_some(),
        ..SwarmVolume::default()
    }
}

fn recorded(view: &View, record: &Volume) -> SwarmVolume {
    SwarmVolume {
        name: record.name.clone(),
        node_id: record.node.to_string(),
        hostname: record.hostname.clone(),
        node_state: view
            .node(record.node)
            .map_or_else(|| "removed".into(), |node| node.status.state.to_string()),
        service: record.service.clone(),
        in_use: view.service_named(&record.service).is_some(),
        slot: record.slot,
        task_id: record.task.to_string(),
        warning: record.warning().unwrap_or_default(),
    }
}
