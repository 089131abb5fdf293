//! Moves, fails over, restores and saves volumes. Docker's API has no such calls.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Path;
use skep_manager::groups::Request;
use skep_manager::{find_backup_target, find_volume};
use skep_model::{BackupPlace, BackupTarget, NodeId, Timestamp, validate_volume_name};
use skep_rest::{VolumeOperation, VolumeRequest};
use skep_store::View;

use super::backups::{backups_of_history, read_backups};
use crate::backup_catalog::{Histories, was_left_behind};
use crate::context::api::{Api, Managing};
use crate::http::body::JsonBody;
use crate::http::refusal::Refusal;
use crate::views::protection::operation_id;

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
    let view = managing.view();
    let into = if body.new_name.is_empty() { &name } else { &body.new_name };
    [&name, into]
        .into_iter()
        .try_for_each(|own| validate_volume_name("name", own).map_err(Refusal::malformed))?;
    let (home, chosen) = (find(&view, &name, &body)?, node(&view, &body)?);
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
    if !body.path.is_empty() && view.node(node).is_none_or(|own| own.description.data.is_none()) {
        return Err(Refusal::malformed("--path needs a newer version of Skep on the node and all managers"));
    }
    let (place, message) = source(&api, &view, &name, home, &body).await?;
    let mut place = BackupPlace { volume: into.clone(), path: body.path.clone(), ..place };
    let at = place.until;
    if !view.cluster().is_some_and(|cluster| cluster.has_identities()) {
        (place.history, place.until) = (0, Timestamp::NEVER);
    }
    let begun = begin(
        &managing,
        node,
        into,
        Request::Restore { place: place.into(), at, others: body.others, to: chosen },
    )
    .await?;
    Ok(Json(VolumeOperation { message, ..begun.0 }))
}

/// The backup that a restore reads, and what the user must know about the choice.
async fn source(
    api: &Api,
    view: &View,
    name: &str,
    home: Option<NodeId>,
    body: &VolumeRequest,
) -> Result<(BackupPlace, String), Refusal> {
    let known = home.and_then(|home| view.group_of(home, name)?.volume(name));
    let recorded = home.and_then(|home| view.volumes_named(name, Some(home)).map(|record| record.slot).min());
    let usual =
        BackupTarget::repository(name, known.map(|it| it.slot).or(recorded).or(body.slot).unwrap_or(1));
    let former = known.map(|it| it.repository()).filter(|path| *path != usual);
    let target = [
        body.target.clone(),
        known.map(|it| it.backup.target.clone()).unwrap_or_default(),
        policy_target(view, name),
    ];
    let target =
        find_backup_target(view, target.iter().find(|name| !name.is_empty()).map_or("", |name| name))?;
    // The backups under other names, with their repositories.
    let mut renamed = Vec::new();
    if let Some(path) = former {
        let found = read_backups(api, target, &path).await?;
        renamed.extend(found.into_iter().map(|backup| (path.clone(), backup)));
    }
    let mut backups = read_backups(api, target, &usual).await?;
    backups.extend(renamed.iter().map(|(_, backup)| backup.clone()));
    backups.sort_by_key(|backup| backup.origin().1);
    let is_lost = !home.and_then(|home| view.node(home)).is_some_and(|node| node.may_be_up());
    let mut left_behind = None;
    if is_lost
        && body.at.is_empty()
        && let Some(volume) = known
    {
        left_behind = backups.last().filter(|newest| was_left_behind(volume, newest)).map(|newest| {
            format!("backup {0:.8} is newer, but the volume has gone on without its writes. To restore it, use --at {0:.8}", newest.id)
        });
        backups.retain(|backup| !was_left_behind(volume, backup));
    }
    let mut histories = histories(view, name, home);
    histories
        .own
        .extend(known.filter(|it| it.backup.succeeded_at != Timestamp::NEVER).map(|it| it.backup.history));
    let mut chosen = histories.choose(&backups, &body.at, api.env.now());
    // The swarm forgets a former name at the next backup. To find it again, all repositories must be read.
    if chosen.is_err()
        && !body.at.is_empty()
        && let Some(volume) = known.filter(|it| it.data.is_known() && it.data.history == it.backup.history)
    {
        renamed = backups_of_history(api, target, volume.data.history).await?;
        backups.extend(renamed.iter().map(|(_, backup)| backup.clone()));
        backups.sort_by_key(|backup| backup.origin().1);
        chosen = histories.choose(&backups, &body.at, api.env.now());
    }
    let chosen = chosen.map_err(|reason| {
        Refusal::not_found(format!("volume {name} has {reason} in the target {}", target.name))
    })?;
    if chosen.dump {
        return Err(Refusal::malformed(format!(
            "this backup of {name} is a dump, which only its database can load: pipe \"skep backup cat {:.8}\" into that. See \
             \"Large databases\" in docs/database.md",
            chosen.id
        )));
    }
    let repository =
        renamed.into_iter().find(|(_, backup)| *backup == chosen).map_or(usual, |(path, _)| path);
    let (history, until) = chosen.origin();
    let place =
        BackupPlace { target: target.name.clone(), repository, history, until, ..BackupPlace::default() };
    Ok((place, histories.warning(&backups, &chosen).or(left_behind).unwrap_or_default()))
}

fn histories(view: &View, name: &str, home: Option<NodeId>) -> Histories {
    let recorded = view.volumes().map(|it| (it.node, &it.name, it.data));
    let grouped = view
        .volume_groups()
        .flat_map(|group| group.volumes.iter().map(move |it| (group.node, &it.name, it.data)));
    let mut all = Histories::default();
    for (node, volume, data) in recorded.chain(grouped).filter(|it| it.2.is_known()) {
        let list = if Some(node) == home && volume == name { &mut all.own } else { &mut all.others };
        list.push(data.history);
    }
    // A slot still mounts the name if its volume was set aside for one that is lost since.
    if home.is_none() {
        let set_aside =
            view.volumes_mounted(name, None).filter(|record| record.name != name && record.data.is_known());
        all.own.extend(set_aside.map(|record| record.data.history));
    }
    all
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

/// The target that a service names for the volume; empty if none does.
fn policy_target(view: &View, name: &str) -> String {
    let users = view.services().filter(|service| {
        service.spec.data_mounts(service.id, 1, &service.spec).iter().any(|it| it.name == name)
    });
    let mut policies = users.filter_map(|service| service.spec.backup_policy(service.id, 1, name));
    policies.next().map(|policy| policy.target.clone()).unwrap_or_default()
}
