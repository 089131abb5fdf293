//! Lists the places that a service's `backup` covers, but in which their nodes have not seen data yet.

use axum::Json;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_model::{Node, Service, TaskState, directory_volume};
use skep_rest::SwarmVolume;

/// `GET /swarm/unwritten-volumes`.
pub(crate) async fn list(api: Api) -> Result<Json<Vec<SwarmVolume>>, Refusal> {
    let (view, mut all) = (api.reading().await?.view(), Vec::new());
    for service in view
        .services()
        .filter(|service| service.spec.policy_for_all_data().is_some() && !service.spec.mode.is_global())
    {
        for task in view.wanted_tasks(service.id).filter(|task| task.status.state == TaskState::Running) {
            let Some(node) = task.node.and_then(|id| view.node(id)) else { continue };
            let is_unrecorded = |place: &SwarmVolume| {
                // An earlier task may have left an unwritten volume for the same path.
                view.volumes_named(&place.name, Some(node.id)).next().is_none()
                    && !view
                        .anonymous_volumes(&place.service, task.slot)
                        .any(|it| it.target == place.target && it.data.is_known())
            };
            all.extend(places(service, task.slot, node).into_iter().filter(is_unrecorded));
        }
    }
    Ok(Json(all))
}

/// The slot's anonymous volumes, and the directories that are to be saved.
fn places(service: &Service, slot: u32, node: &Node) -> Vec<SwarmVolume> {
    let spec = &service.spec;
    let place = |name: String| SwarmVolume {
        name,
        node_id: node.id.to_string(),
        hostname: node.description.hostname.clone(),
        service: spec.name.clone(),
        slot,
        ..SwarmVolume::default()
    };
    let mut places = Vec::new();
    for directory in spec.saved_paths(service.id, slot, spec) {
        let name = directory_volume(&directory);
        places.push(SwarmVolume { directory, ..place(name) });
    }
    for volume in node.description.data.iter().flat_map(|data| &data.volumes) {
        let Some(owner) = volume.owner.as_ref().filter(|it| it.service == spec.name && it.slot == slot)
        else {
            continue;
        };
        if !spec.hides_anonymous_volume(&owner.target) {
            places.push(SwarmVolume { target: owner.target.clone(), ..place(volume.name.clone()) });
        }
    }
    places
}
