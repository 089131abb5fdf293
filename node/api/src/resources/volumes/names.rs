//! Removes and renames the volumes of any node. Docker's API has no such calls.

use std::time::Duration;

use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::refusal::unavailable;
use skep_api_base::relay::reports::command;
use skep_manager::groups::Request;
use skep_manager::{find_volume, user_of};
use skep_model::{NodeId, limits, validate_volume_name};
use skep_store::View;

use super::operations::holder;
use super::reported::until_reported;

/// Time between two looks at what the node has reported.
const LOOK: Duration = Duration::from_millis(100);

/// `DELETE /swarm/volumes/{name}?node=&force=`. With `force`, it also gives up data that is missing or out of reach.
pub(crate) async fn remove(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let managing = api.reading().await?;
    let (view, node) = idle_volume(&api, &name, &params).await?;
    let (records, force) = (Vec::from_iter(view.volumes_named(&name, Some(node))), params.flag("force"));
    if let Some(used) = records.iter().find(|record| !force && user_of(&view, record).is_some()) {
        let (service, slot) = (&used.service, used.slot);
        return Err(conflict(format!(
            "{service}.{slot} uses volume {name}: add --force to let it start with an empty one"
        )));
    }
    let is_reachable =
        view.node(node).filter(|it| it.may_be_up() && it.has_volume(&name)).is_some_and(|it| {
            records.iter().all(|record| {
                !record.data.is_known() || it.volume(&name).is_none_or(|own| own.id == record.data)
            })
        });
    if is_reachable {
        on_node(&api, node, &name, format!("DELETE /volumes/{name}")).await?;
    } else if force {
        managing.control.work_on_volume(node, &name, Request::GiveUp).await?;
    } else {
        return Err(conflict(format!(
            "the data of volume {name} is missing, or its node is down: add --force to give it up"
        )));
    }
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /swarm/volumes/{name}/rename?name=&node=`.
pub(crate) async fn rename(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    let new = params.get("name").unwrap_or_default();
    validate_volume_name("name", new).map_err(Refusal::malformed)?;
    let (view, node) = idle_volume(&api, &name, &params).await?;
    for record in view.volumes_named(&name, Some(node)) {
        if record.target.is_empty() && user_of(&view, record).is_some() {
            let service = &record.service;
            return Err(conflict(format!(
                "service {service} mounts volume {name}: remove the service or its mount first"
            )));
        }
        if let Some(other) = view.volumes_mounted(new, Some(record.slot)).find(|other| other.name == new) {
            let host = &other.hostname;
            return Err(conflict(format!(
                "{host} has a volume {new} already: remove or rename that one first"
            )));
        }
    }
    on_node(&api, node, &name, format!("POST /volumes/{name}/rename?name={new}")).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The node of the volume that is meant, unless an operation needs the volume. The view has that node's report of it: a new volume
/// would otherwise count as missing.
async fn idle_volume(api: &Api, name: &str, params: &Params) -> Result<(View, NodeId), Refusal> {
    validate_volume_name("name", name).map_err(Refusal::malformed)?;
    let managing = api.reading().await?;
    let view = managing.view();
    let on = holder(&view, name, params.get("node").unwrap_or_default())?;
    let grouped = on.filter(|node| view.group_of(*node, name).is_some());
    let node = find_volume(&view, name, None, on)?.or(grouped);
    if let Some(node) = node.or(on).filter(|id| view.node(*id).is_some_and(|node| node.may_be_up())) {
        until_reported(api, node, &[name.to_owned()]).await?;
    }
    let view = managing.view();
    let node = node.or(find_volume(&view, name, None, on)?);
    let node = node.ok_or_else(|| Refusal::not_found(format!("get {name}: no such volume")))?;
    let groups = view.volume_groups().filter(|group| group.volume(name).is_some());
    let busy = groups
        .filter_map(|group| group.active().filter(|it| [group.node, it.to].contains(&node)))
        .map(|it| it.kind)
        .next();
    match busy {
        Some(kind) => Err(conflict(format!("a {kind} of volume {name} is in progress: wait for it"))),
        None => Ok((view, node)),
    }
}

/// Makes a call on the node, and waits until it has reported the result, so that the next command sees it.
async fn on_node(api: &Api, node: NodeId, name: &str, line: String) -> Result<(), Refusal> {
    let managing = api.managing()?;
    let reported = || Some(managing.view().node(node)?.volume(name)?.id);
    let (before, end) = (reported(), api.env.uptime() + limits::VOLUME_REPORT_WAIT);
    if before.is_none() {
        return Err(conflict(format!("volume {name} is missing on its node")));
    }
    command(api, node, &line).await?;
    while reported() == before {
        if api.env.uptime() > end {
            return Err(unavailable("the node has not confirmed it: see \"skep volume ls --swarm\""));
        }
        api.env.sleep(LOOK).await;
    }
    Ok(())
}

fn conflict(text: String) -> Refusal {
    Refusal::new(StatusCode::CONFLICT, text)
}
