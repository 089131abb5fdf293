//! Moves, fails over, restores and saves volumes. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use skep_manager::groups::Request;
use skep_manager::{find_backup_target, find_volume};
use skep_model::{BackupPlace, BackupTarget, NodeId, validate_volume_name};
use skep_rest::{VolumeOperation, VolumeRequest, from_rfc3339};
use skep_store::View;

use super::backup::read_backups;
use crate::api::{Api, Managing};
use crate::backup_catalog::choose;
use crate::body::JsonBody;
use crate::protection::operation_id;
use crate::refusal::Refusal;

type Begun = Result<Json<VolumeOperation>, Refusal>;

/// `POST /swarm/volumes/{name}/move`.
pub(crate) async fn move_to(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> Begun {
    let managing = api.reading().await?;
    let view = managing.view();
    begin(&managing, home(&view, &name, body.slot)?, &name, Request::Move(node(&view, &body)?)).await
}

/// `POST /swarm/volumes/{name}/failover`.
pub(crate) async fn fail_over(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> Begun {
    let managing = api.reading().await?;
    let view = managing.view();
    let request = Request::Failover { to: node(&view, &body)?, force: body.force };
    begin(&managing, home(&view, &name, body.slot)?, &name, request).await
}

/// `POST /swarm/volumes/{name}/backup`.
pub(crate) async fn back_up(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> Begun {
    let managing = api.reading().await?;
    begin(&managing, home(&managing.view(), &name, body.slot)?, &name, Request::Backup(body.target)).await
}

/// `POST /swarm/volumes/{name}/cancel`.
pub(crate) async fn cancel(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> Begun {
    let managing = api.reading().await?;
    let view = managing.view();
    // A volume that is being restored may not exist yet.
    let new = view.volume_groups().find(|group| group.active().is_some() && group.volume(&name).is_some());
    let node = home(&view, &name, body.slot).or_else(|missing| new.map(|group| group.node).ok_or(missing))?;
    begin(&managing, node, &name, Request::Cancel).await
}

/// `POST /swarm/volumes/{name}/restore`.
pub(crate) async fn restore(
    api: Api,
    Path(name): Path<String>,
    JsonBody(body): JsonBody<VolumeRequest>,
) -> Begun {
    let managing = api.reading().await?;
    let view = managing.view();
    let into = if body.new_name.is_empty() { &name } else { &body.new_name };
    [&name, into]
        .into_iter()
        .try_for_each(|own| validate_volume_name("name", own).map_err(Refusal::malformed))?;
    let (home, chosen) = (find_volume(&view, &name, body.slot)?, node(&view, &body)?);
    let node = match (home, chosen) {
        _ if !body.new_name.is_empty() => {
            if !matches!(find_volume(&view, into, None), Ok(None)) {
                return Err(Refusal::malformed(format!(
                    "the swarm has a volume {into} already: choose another name"
                )));
            }
            let is_there = |id: &NodeId| view.node(*id).is_some_and(|node| node.may_be_there());
            chosen.or(home.filter(is_there)).unwrap_or(managing.node)
        }
        (Some(home), Some(chosen)) if home != chosen => {
            return Err(Refusal::malformed(format!(
                "volume {name} is on another node: restore it there and move it, or use --as"
            )));
        }
        _ => home.or(chosen).unwrap_or(managing.node),
    };
    let known = home.and_then(|home| view.group_of(home, &name)?.volume(&name));
    let recorded =
        home.and_then(|home| view.volumes_named(&name, Some(home)).map(|record| record.slot).min());
    let repository =
        BackupTarget::repository(&name, known.map(|it| it.slot).or(recorded).or(body.slot).unwrap_or(1));
    let target = [
        body.target.clone(),
        known.map(|it| it.backup.target.clone()).unwrap_or_default(),
        policy_target(&view, &name),
    ];
    let target =
        find_backup_target(&view, target.iter().find(|name| !name.is_empty()).map_or("", |name| name))?;
    let backups = read_backups(&api, target, &repository).await?;
    let at = choose(&backups, &body.at, api.env.now()).map(|backup| from_rfc3339(&backup.time)).map_err(
        |reason| Refusal::not_found(format!("volume {name} has {reason} in the target {}", target.name)),
    )?;
    let place = BackupPlace { volume: into.clone(), target: target.name.clone(), repository, keep: None };
    begin(&managing, node, into, Request::Restore { place, at, others: body.others }).await
}

async fn begin(managing: &Managing, node: NodeId, name: &str, request: Request) -> Begun {
    let id = managing.control.work_on_volume(node, name, request).await?;
    Ok(Json(VolumeOperation {
        id: if id == 0 { String::new() } else { operation_id(id) },
        ..VolumeOperation::default()
    }))
}

fn home(view: &View, name: &str, slot: Option<u32>) -> Result<NodeId, Refusal> {
    let slot_text = slot.map(|slot| format!(" in slot {slot}")).unwrap_or_default();
    find_volume(view, name, slot)?
        .ok_or_else(|| Refusal::not_found(format!("no node has a volume {name}{slot_text}")))
}

fn node(view: &View, body: &VolumeRequest) -> Result<Option<NodeId>, Refusal> {
    Ok(Some(&body.node)
        .filter(|name| !name.is_empty())
        .map(|name| view.find_node(name))
        .transpose()?
        .map(|node| node.id))
}

/// The target that a service names for the volume; empty if none does.
fn policy_target(view: &View, name: &str) -> String {
    let mut policies = view.services().filter_map(|service| service.spec.volume_policy(service.id, 1, name));
    policies.find_map(|policy| Some(policy.backup.as_ref()?.target.clone())).unwrap_or_default()
}
