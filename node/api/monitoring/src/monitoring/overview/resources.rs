//! Lists secrets, configs, networks and volumes with the services that need them.

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_manager::{ContentKind, is_leaving};
use skep_model::{ConfigId, Network, NodeId, STACK_LABEL, SecretId, ServiceId, ServiceSpec, Volume};
use skep_rest::{ContentOverview, NetworkOverview, ResourceUsers, ResourcesOverview, VolumeOverview};
use skep_store::{Hold, View};

use super::rows::seconds;

/// `GET /overview/resources`.
pub async fn resources(api: Api) -> Result<Json<ResourcesOverview>, Refusal> {
    let view = api.managing()?.view();
    Ok(Json(ResourcesOverview {
        secrets: contents::<SecretId>(&view),
        configs: contents::<ConfigId>(&view),
        networks: networks(&view),
        volumes: volumes(&view, api.env.now()),
    }))
}

/// The users of everything that `named` finds in a spec.
fn users<K: Ord>(
    view: &View,
    named: impl Fn(ServiceId, &ServiceSpec) -> Vec<K>,
) -> BTreeMap<K, ResourceUsers> {
    let mut all = BTreeMap::<K, ResourceUsers>::new();
    let mut references: Vec<_> = view.references().filter(|reference| reference.is_needed()).collect();
    references.sort_by_key(|reference| reference.hold);
    for reference in references {
        let Some(service) = reference.service else { continue };
        let reason = match reference.hold {
            Hold::Current => "current",
            Hold::Running => "old tasks",
            _ => "rollback",
        };
        for key in named(service, reference.spec) {
            all.entry(key).or_default().entry(reference.spec.name.clone()).or_insert_with(|| reason.into());
        }
    }
    all
}

fn contents<I: ContentKind + Ord>(view: &View) -> Vec<ContentOverview> {
    let mut users = users(view, |_, spec| I::references(spec).filter_map(|it| it.id).collect());
    let all = I::all(view).map(|object| ContentOverview {
        name: object.spec.name.clone(),
        stack: object.spec.labels.get(STACK_LABEL).cloned().unwrap_or_default(),
        version: object.latest(),
        since: seconds(object.versions.last().map_or(object.meta.created_at, |version| version.created_at)),
        users: users.remove(&object.id).unwrap_or_default(),
    });
    all.collect()
}

fn networks(view: &View) -> Vec<NetworkOverview> {
    let mut users =
        users(view, |_, spec| spec.task.networks.iter().filter_map(|it| it.target.id()).collect());
    if let Some(ingress) = view.ingress() {
        let publishing = view.services().filter(|service| service.endpoint.vip(ingress.id).is_some());
        users.insert(ingress.id, publishing.map(|it| (it.spec.name.clone(), "current".into())).collect());
    }
    let all = view.networks().filter(|network| !is_leaving(view, network));
    all.map(|it| network(view, it, users.remove(&it.id).unwrap_or_default())).collect()
}

fn network(view: &View, network: &Network, users: ResourceUsers) -> NetworkOverview {
    let spec = &network.spec;
    let encrypted = spec.encrypted || view.cluster().is_some_and(|cluster| cluster.spec.encrypt_networks);
    let options = [
        ("ingress", spec.ingress),
        ("internal", spec.internal),
        ("encrypted", encrypted),
        ("attachable", spec.attachable),
    ];
    let subnets = [network.subnet.map(|it| it.to_string()), network.subnet6.map(|it| it.to_string())];
    let attached = view.attachments().filter(|it| it.places.iter().any(|place| place.network == network.id));
    NetworkOverview {
        name: spec.name.clone(),
        stack: spec.labels.get(STACK_LABEL).cloned().unwrap_or_default(),
        subnets: subnets.into_iter().flatten().collect(),
        options: options.into_iter().filter(|(_, is_set)| *is_set).map(|(word, _)| word.into()).collect(),
        users,
        containers: attached.map(|attachment| attachment.name.clone()).collect(),
    }
}

fn volumes(view: &View, now: skep_model::Timestamp) -> Vec<VolumeOverview> {
    let users = users(view, |service, spec| volume_names(view, service, spec));
    let copy = |name: &str, node: NodeId, hostname: &str| VolumeOverview {
        name: name.to_owned(),
        node: node.to_string(),
        hostname: hostname.to_owned(),
        users: users.get(name).cloned().unwrap_or_default(),
        protection: skep_api_base::views::protection::shown(view, now, node, name),
        ..VolumeOverview::default()
    };
    let mut all = BTreeMap::new();
    for node in view.nodes() {
        for name in &node.description.volumes {
            all.insert((name, node.id), copy(name, node.id, &node.description.hostname));
        }
    }
    for record in view.volumes() {
        let entry = all.entry((&record.name, record.node));
        let entry = entry.or_insert_with(|| copy(&record.name, record.node, &record.hostname));
        entry.slots.extend(is_bound(view, record).then(|| format!("{}.{}", record.service, record.slot)));
        entry.warnings.extend(record.warning());
    }
    all.into_values().collect()
}

/// A name may have a template with the slot in it. The first slot also stands for a stopped service.
fn volume_names(view: &View, service: ServiceId, spec: &ServiceSpec) -> Vec<String> {
    if !spec.has_named_volumes() {
        return Vec::new();
    }
    let slots: BTreeSet<u32> = view.wanted_tasks(service).map(|task| task.slot).chain([1]).collect();
    slots.into_iter().flat_map(|slot| spec.slot_volumes(service, slot)).map(|volume| volume.name).collect()
}

/// Whether the record's slot has a task that still needs the volume. Records outlive services, slots and mounts.
fn is_bound(view: &View, record: &Volume) -> bool {
    let Some(service) = view.service_named(&record.service) else { return false };
    let mut specs = view
        .wanted_in_slot(service.id, record.slot)
        .filter(|task| !task.is_done())
        .filter_map(|task| view.task_spec(task));
    specs.any(|spec| spec.binding_volumes(service.id, record.slot).contains(&record.name))
        || skep_manager::user_of(view, record).is_some()
}
