//! Chooses the home of a project: the node on which its services run unless they ask for more.
//!
//! A Compose file is written for one host. Its services share paths, devices and Docker's socket without saying so, and
//! would lose each other as soon as a second node joins.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Availability, DOCKER_SOCKETS, HOME_LABEL, MountKind, NetworkId, NetworkMode, NetworkTarget, Node, NodeId,
    Service, ServiceId, ServiceSpec, StackSpec, Task, TaskState, Volume,
};
use skep_store::View;

use crate::tasks::slots::takes_tasks;
use crate::volumes::user_of;

/// The value of the label with which a file lets the scheduler choose freely.
const NO_HOME: &str = "none";

/// Where a deployment comes from.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProjectOrigin {
    /// The node that the client talks to.
    pub node: Option<NodeId>,
    /// Whether the client runs on that node.
    pub is_local: bool,
}

/// Labels the stack's services with their home. A label that the file sets itself wins. Returns the services whose label has no
/// effect, each with the reason.
pub fn give_homes(view: &View, stack: &mut StackSpec, origin: ProjectOrigin) -> Vec<(String, String)> {
    let mut warnings = Vec::new();
    let of_project = present_home(view, &stack.name).or_else(|| first_home(view, stack, origin));
    for spec in stack.services.iter_mut().filter(|spec| !spec.mode.is_global()) {
        if let Some(written) = spec.labels.get_mut(HOME_LABEL).filter(|written| *written != NO_HOME) {
            let is_named =
                |node: &&Arc<Node>| node.description.hostname == *written || node.id.to_string() == *written;
            // A host that has joined again has left a node of the same name behind.
            match view.nodes().filter(is_named).max_by_key(|node| node.meta.created_at) {
                Some(node) => *written = node.id.to_string(),
                None => warnings.push((
                    spec.name.clone(),
                    format!("The label {HOME_LABEL} names no node, so it runs on any. Use a host name, a node's id, or {NO_HOME}."),
                )),
            }
        }
        warnings.extend(overruled_home(view, spec).map(|text| (spec.name.clone(), text)));
        let of_service = view.service_named(&spec.name).and_then(|deployed| own_home(view, deployed));
        if let Some(home) = of_service.or(of_project) {
            spec.labels.entry(HOME_LABEL.into()).or_insert_with(|| home.to_string());
        }
    }
    warnings
}

/// A warning if the file names a home on which the service will not run, because its data or its directories are elsewhere.
fn overruled_home(view: &View, spec: &ServiceSpec) -> Option<String> {
    if !spec.stays_home() {
        return None;
    }
    let home = view.node(spec.home()?)?;
    let name = &spec.name;
    let is_elsewhere = |node: NodeId| node != home.id && may_stay_home(view, node);
    let is_mounted = |record: &Volume| view.service_named(name).is_none() || user_of(view, record).is_some();
    let mut records = view.volumes().filter(|record| record.service == *name && is_mounted(record));
    let reason = if let Some(record) = records.find(|record| is_elsewhere(record.node)) {
        if record.directory.is_empty() {
            format!("its volume {} is on {}. \"skep volume move\" moves it", record.name, record.hostname)
        } else {
            format!("its data is in {} on {}", record.directory, record.hostname)
        }
    } else if spec.uses_its_host() && !spec.uses_only_sent_files() {
        let last = view.service_named(name).and_then(|service| last_node(view, service.id));
        let node = view.node(last.or(spec.project_node()).filter(|node| is_elsewhere(*node))?)?;
        format!("it uses paths or devices of {}. Use a constraint", node.description.hostname)
    } else {
        return None;
    };
    Some(format!(
        "The label {HOME_LABEL} does not put it on {}, because {reason}.",
        home.description.hostname
    ))
}

/// A node that is down stays a home, because it may only be rebooting.
fn may_stay_home(view: &View, node: NodeId) -> bool {
    view.node(node).is_some_and(|node| node.spec.availability != Availability::Drain)
}

/// The home of a deployed service. One that had none keeps the node on which it runs, so that no later release moves it.
/// So does one that may need that node's paths.
fn own_home(view: &View, service: &Service) -> Option<NodeId> {
    let spec = &service.spec;
    let keeps_its_node = !spec.labels.contains_key(HOME_LABEL) || spec.uses_its_host();
    match spec.home() {
        Some(home) if may_stay_home(view, home) => Some(home),
        _ if keeps_its_node && spec.is_single() => last_node_as_home(view, service),
        _ => None,
    }
}

/// Whether its program has run. A successor that was only prepared has written nothing.
pub(crate) fn has_started(task: &Task) -> bool {
    let mut states = task.timeline.iter().map(|(state, _)| *state).chain([task.status.state]);
    task.status.state != TaskState::Rejected
        && states.any(|state| matches!(state, TaskState::Starting | TaskState::Running))
}

/// The node on which the service's program has last run.
pub(crate) fn last_node(view: &View, service: ServiceId) -> Option<NodeId> {
    let started = view.service_tasks(service).filter(|task| has_started(task));
    started.max_by_key(|task| (task.meta.created_at, task.id))?.node
}

/// The same, if that node can be a home.
fn last_node_as_home(view: &View, service: &Service) -> Option<NodeId> {
    last_node(view, service.id).filter(|node| may_stay_home(view, *node))
}

/// The home that most services of a deployed stack have, or else the node on which most of them run.
fn present_home(view: &View, stack: &str) -> Option<NodeId> {
    let mut services = view.stack_services(stack);
    services.retain(|service| !service.spec.mode.is_global());
    let homes = services.iter().filter_map(|service| service.spec.home());
    most_common(homes.filter(|home| may_stay_home(view, *home)))
        .or_else(|| most_common(services.iter().filter_map(|service| last_node_as_home(view, service))))
}

fn most_common(nodes: impl Iterator<Item = NodeId>) -> Option<NodeId> {
    let mut counts = BTreeMap::<NodeId, usize>::new();
    for node in nodes {
        *counts.entry(node).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(node, count)| (*count, Reverse(*node))).map(|(node, _)| node)
}

/// The home of a stack that has no tasks.
fn first_home(view: &View, stack: &StackSpec, origin: ProjectOrigin) -> Option<NodeId> {
    let clients_node = origin.node.filter(|id| view.node(*id).is_some_and(|node| takes_tasks(node)));
    // After `skep down`, its volumes are still there.
    let volumes =
        view.volumes().filter(|record| stack.services.iter().any(|spec| spec.name == record.service));
    let with_data = most_common(volumes.map(|record| record.node).filter(|node| may_stay_home(view, *node)));
    if with_data.is_some() {
        return with_data;
    }
    if clients_node.is_some() && origin.is_local {
        return clients_node;
    }
    for other in view.services().filter(|other| other.spec.stack() != Some(&stack.name)) {
        let is_neighbour = stack.services.iter().any(|spec| belong_together(view, spec, &other.spec));
        if is_neighbour && let Some(home) = own_home(view, other) {
            return Some(home);
        }
    }
    // The paths that its user has in mind are those of the host to which the client was pointed.
    let means_a_host =
        |spec: &ServiceSpec| spec.uses_its_host() || spec.task.network_mode == NetworkMode::Host;
    if clients_node.is_some() && stack.services.iter().any(means_a_host) {
        return clients_node;
    }
    let nodes = view.nodes().filter(|node| takes_tasks(node) && !node.status.unreachable);
    nodes.map(|node| node.id).min_by_key(|id| (view.active_on_node(*id), *id))
}

/// Whether one writes what the other mounts, or one finds the other through Docker's socket, as Traefik does.
fn belong_together(view: &View, one: &ServiceSpec, other: &ServiceSpec) -> bool {
    let shares_files = places(one).any(|(place, writes)| {
        places(other).any(|(theirs, they_write)| place == theirs && (writes || they_write))
    });
    let shares_network = || networks(view, one).any(|id| networks(view, other).any(|theirs| theirs == id));
    shares_files || ((one.mounts_docker_socket() || other.mounts_docker_socket()) && shares_network())
}

/// Its named volumes and paths of the host, each with whether it may write there.
fn places(spec: &ServiceSpec) -> impl Iterator<Item = (&str, bool)> {
    spec.task.container.mounts.iter().filter_map(|mount| {
        let place = match &mount.kind {
            MountKind::Bind { source, .. } => source.as_str(),
            MountKind::Volume(volume) => volume.name.as_str(),
            MountKind::Tmpfs { .. } => return None,
        };
        (!place.is_empty() && !DOCKER_SOCKETS.contains(&place)).then_some((place, !mount.read_only))
    })
}

fn networks<'a>(view: &'a View, spec: &'a ServiceSpec) -> impl Iterator<Item = NetworkId> + 'a {
    spec.task.networks.iter().filter_map(|joined| match &joined.target {
        NetworkTarget::Name(name) => view.network_named(name).map(|network| network.id),
        target => target.id(),
    })
}
