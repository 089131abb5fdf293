//! Lists the volumes of all nodes.

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::protection;
use skep_api_monitoring::monitoring::local_targets;
use skep_manager::groups::is_single_file;
use skep_manager::{is_host_path, user_of};
use skep_model::{DataId, Node, TaskState, Volume};
use skep_rest::{SwarmVolume, VolumeProtection};
use skep_store::View;

/// `GET /swarm/volumes`: the named volumes that nodes have reported, and who has written them. With `node=self`, only
/// those of this node, without waiting for a leader. With `disks=1`, the nodes are asked where their backups are.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<SwarmVolume>>, Refusal> {
    let is_own = params.get("node") == Some("self");
    let managing = if is_own { api.managing()? } else { api.reading().await? };
    let (view, now) = (managing.view(), api.env.now());
    let flaws = if params.flag("disks") { local_targets::flaws(&api, &view).await } else { BTreeMap::new() };
    let reported =
        view.nodes().flat_map(|node| node.description.volumes.iter().map(move |name| (node, name)));
    let (of_global_services, global) = (global_records(&view), global_users(&view));
    // The record of a former user must not hide a present one that has none.
    let current = of_global_services
        .iter()
        .filter(|(_, record)| user_of(&view, record).is_some() || !global.contains_key(&record.name));
    let listed = BTreeSet::from_iter(current.map(|(node, record)| (node.id, &record.name)));
    let unrecorded = reported.filter(|(node, name)| {
        view.volumes_named(name, Some(node.id)).next().is_none() && !listed.contains(&(node.id, *name))
    });
    let with_flaw = |node, name: &str, shown| VolumeProtection {
        backup_flaw: flaws.get(&(node, name.to_owned())).cloned().unwrap_or_default(),
        ..shown
    };
    let protected = |node, name: &str, volume| SwarmVolume {
        protection: protection::shown(&view, now, node, name).map(|shown| with_flaw(node, name, shown)),
        dispensable: view.node(node).and_then(|node| node.volume(name)).is_some_and(|it| it.dispensable),
        ..volume
    };
    let mut all: Vec<_> = view
        .volumes()
        .filter(|record| !record.is_given_up())
        .map(|record| protected(record.node, &record.name, recorded(&view, record)))
        .collect();
    all.extend(
        unrecorded.map(|(node, name)| protected(node.id, name, on(node, name, global.get(name).copied()))),
    );
    for (node, record) in &of_global_services {
        // It has no particular task, and no drain is refused for its path.
        let volume = SwarmVolume { task_id: String::new(), host_path: false, ..recorded(&view, record) };
        all.push(protected(node.id, &record.name, volume));
    }
    // Those that are being restored, and those of which only copies are left.
    for (group, volume) in
        view.volume_groups().flat_map(|group| group.volumes.iter().map(move |it| (group, &it.name)))
    {
        let home = view.node(group.node);
        let is_reported = home.is_some_and(|node| node.description.volumes.contains(volume));
        if !is_reported && view.volumes_named(volume, Some(group.node)).next().is_none() {
            let lost = SwarmVolume {
                name: volume.clone(),
                node_id: group.node.to_string(),
                hostname: group.hostname.clone(),
                node_state: "removed".into(),
                ..SwarmVolume::default()
            };
            all.push(protected(group.node, volume, home.map_or(lost, |node| on(node, volume, None))));
        }
    }
    let own = managing.node.to_string();
    all.retain(|volume| !is_own || volume.node_id == own);
    Ok(Json(all))
}

/// The records of global services whose nodes have the data at present.
fn global_records(view: &View) -> Vec<(&Node, &Volume)> {
    let records = view.data_records().filter(|record| record.is_global());
    let with_nodes = records.filter_map(|record| Some((&**view.node(record.node)?, &**record)));
    with_nodes.filter(|(node, record)| node.has_volume(&record.name)).collect()
}

/// The global service that mounts each named volume. Those that keep no data have no records.
fn global_users(view: &View) -> BTreeMap<String, &str> {
    let mut users = BTreeMap::new();
    for service in view.services().filter(|service| service.spec.mode.is_global()) {
        let names = service.spec.binding_volumes(service.id, 0);
        users.extend(names.into_iter().map(|name| (name, service.spec.name.as_str())));
    }
    users
}

/// A volume without a record.
fn on(node: &Node, name: &str, global: Option<&str>) -> SwarmVolume {
    SwarmVolume {
        name: name.to_owned(),
        node_id: node.id.to_string(),
        hostname: node.description.hostname.clone(),
        node_state: node.status.state.to_string(),
        service: global.unwrap_or_default().to_owned(),
        in_use: global.is_some(),
        data_id: node.volume(name).map(|it| shown(it.id)).unwrap_or_default(),
        directory: node.volume(name).map(|it| it.directory.clone()).unwrap_or_default(),
        ..SwarmVolume::default()
    }
}

fn shown(id: DataId) -> String {
    if id.is_known() { id.to_string() } else { String::new() }
}

fn is_pending(view: &View, record: &Volume) -> bool {
    user_of(view, record).is_some_and(|own| {
        let has_own = own
            .spec
            .volume_policy(own.id, record.slot, &record.name)
            .is_some_and(|policy| policy.backup.is_some());
        has_own || (own.spec.policy_for_all_data().is_some() && own.spec.saves(own.id, record))
    }) && !is_single_file(view, record)
        && view.task(record.task).is_some_and(|task| {
            (task.is_wanted() && task.status.state == TaskState::Running)
                || task.status.state == TaskState::Complete
        })
        && view.group_of(record.node, &record.name).is_none()
}

fn recorded(view: &View, record: &Volume) -> SwarmVolume {
    SwarmVolume {
        pending: is_pending(view, record),
        name: record.name.clone(),
        node_id: record.node.to_string(),
        hostname: record.hostname.clone(),
        node_state: view
            .node(record.node)
            .map_or_else(|| "removed".into(), |node| node.status.state.to_string()),
        service: record.service.clone(),
        in_use: user_of(view, record).is_some(),
        host_path: is_host_path(view, record),
        image: record.image.clone(),
        data_id: shown(record.data),
        directory: record.directory.clone(),
        stack: record.stack.clone(),
        path_in_file: record.path_in_file.clone(),
        target: record.target.clone(),
        slot: record.slot,
        task_id: record.task.to_string(),
        warning: record.warning().unwrap_or_default(),
        ..SwarmVolume::default()
    }
}
