//! Moves, fails over, restores and saves volumes. Docker's API has no such calls.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::{Api, Managing};
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::protection::operation_id;
use skep_manager::find_volume;
use skep_manager::groups::Request;
use skep_model::{BackupPlace, NodeId, Timestamp, validate_volume_name};
use skep_rest::{VolumeOperation, VolumeRequest};
use skep_store::View;

use super::restore_source::{Sources, sources};

type StartedOperation = Result<Json<VolumeOperation>, Refusal>;

/// `POST /swarm/volumes/{name}/move`.
pub(crate) async fn move_to(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    let view = managing.view();
    begin(&managing, home(&view, &name, &body)?, &name, Request::Move(node(&view, &body)?)).await
}

/// `POST /swarm/volumes/{name}/failover`.
pub(crate) async fn fail_over(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    let view = managing.view();
    let request = Request::Failover { to: node(&view, &body)?, force: body.force };
    begin(&managing, home(&view, &name, &body)?, &name, request).await
}

/// `POST /swarm/volumes/{name}/backup`.
pub(crate) async fn back_up(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    begin(&managing, home(&managing.view(), &name, &body)?, &name, Request::Backup(body.target)).await
}

/// `POST /swarm/volumes/{name}/keep`.
pub(crate) async fn keep(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    begin(&managing, home(&managing.view(), &name, &body)?, &name, Request::Keep).await
}

/// `POST /swarm/volumes/{name}/recover`.
pub(crate) async fn recover(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    begin(&managing, home(&managing.view(), &name, &body)?, &name, Request::Recover).await
}

/// `POST /swarm/volumes/{name}/cancel`.
pub(crate) async fn cancel(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    let view = managing.view();
    // A volume that is being restored may not exist yet.
    let new = view.volume_groups().find(|group| group.active().is_some() && group.volume(&name).is_some());
    let node = home(&view, &name, &body).or_else(|missing| new.map(|group| group.node).ok_or(missing))?;
    begin(&managing, node, &name, Request::Cancel).await
}

/// `POST /swarm/volumes/{name}/restore`.
pub(crate) async fn restore(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> StartedOperation {
    let managing = api.reading().await?;
    let has_source =
        |view: &View| body.source.is_empty() || view.nodes().any(|node| node.has_volume(&body.source));
    managing.control.until(skep_model::limits::VOLUME_REPORT_DELAY, has_source).await;
    let view = managing.view();
    let into = if body.new_name.is_empty() { &name } else { &body.new_name };
    [&name, into]
        .into_iter()
        .try_for_each(|own| validate_volume_name("name", own).map_err(Refusal::malformed))?;
    let (home, chosen) = (find(&view, &name, &body)?, node(&view, &body)?);
    if !body.source.is_empty() {
        let holder = source_holder(&view, &name, home, &body)?;
        // A host that has survived has the other volumes of these tasks too, and they only fit each other.
        let group = home.and_then(|home| view.group_of(home, &name)).filter(|_| body.source == name);
        let mut others = group.map(|group| group.names()).unwrap_or_default();
        others.retain(|other| *other != name && view.node(holder).is_some_and(|node| node.has_volume(other)));
        let request = Request::Restore {
            place: BackupPlace::of_volume(&name, &body.source).into(),
            at: Timestamp::NEVER,
            found: others.iter().map(|other| BackupPlace::of_volume(other, other)).collect(),
            others,
            to: Some(holder),
        };
        return begin(&managing, home.unwrap_or(holder), &name, request).await;
    }
    let node = if body.new_name.is_empty() {
        home.or(chosen).unwrap_or(managing.node)
    } else {
        if !matches!(find_volume(&view, into, None, None), Ok(None)) {
            return Err(Refusal::malformed(format!(
                "the swarm has a volume {into} already: choose another name"
            )));
        }
        let is_there = |id: &NodeId| view.node(*id).is_some_and(|node| node.may_be_up());
        chosen.or(home.filter(is_there)).unwrap_or(managing.node)
    };
    if !body.path.is_empty() && body.new_name.is_empty() {
        return Err(Refusal::malformed("one path can only be restored into a new volume: use --as"));
    }
    let Sources { place, others, warnings } = sources(&api, &view, &name, home, &body).await?;
    let place = BackupPlace { volume: into.clone(), path: body.path.clone(), ..place };
    let at = place.until;
    let request =
        Request::Restore { place: place.into(), at, others: body.others, found: others, to: chosen };
    let begun = begin(&managing, node, into, request).await?;
    Ok(Json(VolumeOperation { message: warnings.join(". "), ..begun.0 }))
}

/// The node with the volume whose files are to replace those of `name`, which is on `home`.
fn source_holder(
    view: &View,
    name: &str,
    home: Option<NodeId>,
    body: &VolumeRequest,
) -> Result<NodeId, Refusal> {
    let VolumeRequest { source, at, new_name, path, target, others, .. } = body;
    if [at, new_name, path, target].into_iter().chain(others).any(|field| !field.is_empty()) {
        return Err(Refusal::malformed("Source cannot be combined with At, As, Path, Target or Others"));
    }
    let chosen = node(view, body)?;
    let holders = view.nodes().filter(|node| {
        let is_the_volume_itself = source == name && Some(node.id) == home;
        node.has_volume(source) && !is_the_volume_itself && chosen.is_none_or(|chosen| chosen == node.id)
    });
    match Vec::from_iter(holders).as_slice() {
        [] if body.node.is_empty() => {
            Err(Refusal::not_found(format!("no node has a volume {source} to restore from")))
        }
        [] => Err(Refusal::not_found(format!("node {} has no volume {source} to restore from", body.node))),
        [only] if only.may_be_up() => Ok(only.id),
        [only] => Err(Refusal::malformed(format!(
            "volume {source} is on {}, which is down",
            only.description.hostname
        ))),
        _ => Err(Refusal::malformed(format!("several nodes have a volume {source}: choose one with --node"))),
    }
}

async fn begin(managing: &Managing, node: NodeId, name: &str, request: Request) -> StartedOperation {
    let id = managing.control.work_on_volume(node, name, request).await?;
    Ok(Json(VolumeOperation {
        id: if id == 0 { String::new() } else { operation_id(id) },
        ..VolumeOperation::default()
    }))
}

/// The node that a user names as having a volume; none if the text is empty. Records also know those that were removed.
pub(crate) fn holder(view: &View, name: &str, node: &str) -> Result<Option<NodeId>, Refusal> {
    let records = view
        .volumes_named(name, None)
        .filter(|it| it.hostname == node || node.parse::<NodeId>().is_ok_and(|id| id == it.node));
    let recorded: BTreeSet<NodeId> = records.map(|it| it.node).collect();
    match recorded.first() {
        _ if node.is_empty() => Ok(None),
        Some(only) if recorded.len() == 1 => Ok(Some(*only)),
        _ => Ok(Some(view.find_node(node)?.id)),
    }
}

/// The node of the volume that a request means.
fn find(view: &View, name: &str, body: &VolumeRequest) -> Result<Option<NodeId>, Refusal> {
    let Some(on) = holder(view, name, &body.from)? else {
        return Ok(find_volume(view, name, body.slot, None)?);
    };
    let missing = || Refusal::not_found(format!("node {} has no such volume: {name}", body.from));
    find_volume(view, name, body.slot, Some(on))?.ok_or_else(missing).map(Some)
}

fn home(view: &View, name: &str, body: &VolumeRequest) -> Result<NodeId, Refusal> {
    let slot_text = body.slot.map(|slot| format!(" in slot {slot}")).unwrap_or_default();
    find(view, name, body)?
        .ok_or_else(|| Refusal::not_found(format!("no node has a volume {name}{slot_text}")))
}

fn node(view: &View, body: &VolumeRequest) -> Result<Option<NodeId>, Refusal> {
    Ok(Some(&body.node)
        .filter(|name| !name.is_empty())
        .map(|name| view.find_node(name))
        .transpose()?
        .map(|node| node.id))
}
