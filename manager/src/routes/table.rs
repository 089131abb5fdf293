//! What all proxies serve. It follows the store, and a change costs only as much as the services that it concerns.

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::ordmap::DiffItem;
use imbl::{OrdMap, OrdSet};
use skep_model::{
    Availability, Content, Kind, LeavingTask, NodeId, ProxyUpdate, Route, RouteBackend, SecretReference,
    ServedCertificate, ServedRoute, Service, ServiceId, Task, TaskState,
};
use skep_plan::{Staleness, is_judged_by_answers, is_on_standby, should_restart};
use skep_store::View;

use super::serving;

/// For a task that runs although its port is not known, as those of earlier versions may.
const PORT_DEFAULT: u16 = 80;

/// A clone shares its data.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    /// The store's version at the last change of what is served.
    pub(super) version: u64,
    pub(super) routes: OrdMap<String, Arc<ServedRoute>>,
    certificates: OrdMap<String, Arc<ServedCertificate>>,
    trusted_proxies: Vec<String>,
    proxy_protocol_from: Vec<String>,
    /// The nodes that are drained or shut down.
    draining: OrdSet<NodeId>,
    pub(super) leaving: OrdMap<ServiceId, Vec<LeavingTask>>,
    /// The proven spec version of each service. Errors count against the release that has produced them.
    pub(super) proven: OrdMap<ServiceId, u64>,
    /// The spec version of each service whose answers are compared with those of its older tasks, once it has any.
    pub(super) compared: OrdMap<ServiceId, u64>,
    /// The names of each service's routes.
    names: OrdMap<ServiceId, Vec<String>>,
}

impl Table {
    /// The table for this view, if this one is for the store's version `seen`. None if nothing differs.
    pub(super) fn after(&self, view: &View, seen: u64) -> Option<Self> {
        let has_changed = |kind| view.changed_at(kind) > seen;
        let is_routed = |id: &ServiceId| {
            self.names.contains_key(id) || view.service(*id).is_some_and(|it| it.has_routes())
        };
        let mut changed: BTreeSet<ServiceId> = match view
            .services_changed_since(seen)
            .filter(|_| !has_changed(Kind::Node) && !has_changed(Kind::Secret))
        {
            Some(changed) => changed.into_iter().filter(is_routed).collect(),
            None => {
                self.names.keys().copied().chain(view.routed_services().map(|service| service.id)).collect()
            }
        };
        // A task is on standby only while its node has its data.
        if has_changed(Kind::Volume) || has_changed(Kind::VolumeGroup) {
            changed.extend(self.routes.values().filter(|route| route.awaits_task).map(|route| route.service));
        }
        let mut known = 0;
        while changed.len() > known {
            known = changed.len();
            changed.extend(self.rivals(view, &changed));
        }
        let mut next = self.clone();
        // All go first, because a route may move from one service to another.
        for id in &changed {
            next.leaving.remove(id);
            next.proven.remove(id);
            next.compared.remove(id);
            next.names.remove(id).into_iter().flatten().for_each(|name| drop(next.routes.remove(&name)));
        }
        changed.iter().filter_map(|id| view.service(*id)).for_each(|service| next.add(view, service));
        if has_changed(Kind::Certificate) || (has_changed(Kind::Service) && !changed.is_empty()) {
            next.certify(view);
        }
        if let Some(cluster) = view.cluster() {
            next.trusted_proxies.clone_from(&cluster.spec.trusted_proxies);
            next.proxy_protocol_from.clone_from(&cluster.spec.proxy_protocol_from);
        }
        if has_changed(Kind::Node) {
            next.draining = view
                .nodes()
                .filter(|node| node.spec.availability == Availability::Drain || node.status.shutting_down)
                .map(|node| node.id)
                .collect();
        }
        let is_same = (&next.routes, &next.certificates, &next.leaving, &next.draining)
            == (&self.routes, &self.certificates, &self.leaving, &self.draining)
            && (&next.trusted_proxies, &next.proxy_protocol_from)
                == (&self.trusted_proxies, &self.proxy_protocol_from);
        let is_same = is_same && next.proven == self.proven;
        (!is_same).then_some(Self { version: view.version(), ..next })
    }

    /// What the proxy of a node must be told if it has `known`.
    pub(super) fn update_of(&self, node: NodeId, known: &Self) -> ProxyUpdate {
        let (routes, routes_gone) = differences(&known.routes, &self.routes);
        let (certificates, certificates_gone) = differences(&known.certificates, &self.certificates);
        ProxyUpdate {
            version: self.version,
            routes,
            newer_routes: Vec::new(),
            routes_gone,
            certificates,
            certificates_gone,
            trusted_proxies: self.trusted_proxies.clone(),
            proxy_protocol_from: self.proxy_protocol_from.clone(),
            draining: self.draining.contains(&node),
            leaving: self.leaving.values().flatten().copied().collect(),
        }
    }

    pub(super) fn service_of(&self, route: &str) -> Option<ServiceId> {
        self.routes.get(route).map(|served| served.service)
    }

    /// Whether requests wait for a task of this service.
    pub(super) fn awaits_task(&self, service: ServiceId) -> bool {
        let names = self.names.get(&service).into_iter().flatten();
        names.filter_map(|name| self.routes.get(name)).any(|route| route.awaits_task)
    }

    /// The services that have a route which one of these has or had.
    fn rivals(&self, view: &View, changed: &BTreeSet<ServiceId>) -> Vec<ServiceId> {
        let names = changed.iter().filter_map(|id| self.names.get(id)).flatten();
        let before = names.filter_map(|name| Some(&self.routes.get(name)?.route));
        let now = changed.iter().filter_map(|id| view.service(*id)).flat_map(|service| service.routes());
        let routes: BTreeSet<(&str, &str)> = before.chain(now).map(|it| (&*it.host, &*it.path)).collect();
        let hosts: BTreeSet<&str> = routes.iter().map(|(host, _)| *host).collect();
        let all = hosts.into_iter().flat_map(|host| view.routes_of(host));
        all.filter(|(_, it)| routes.contains(&(&it.host, &it.path))).map(|(service, _)| service.id).collect()
    }

    fn add(&mut self, view: &View, service: &Service) {
        if !service.has_routes() {
            return;
        }
        let unwanted = running(view, service).filter(|task| !task.is_wanted());
        let leaving: Vec<_> = unwanted
            .filter_map(|task| Some(LeavingTask { task: task.id, address: address(view, task)? }))
            .collect();
        if !leaving.is_empty() {
            self.leaving.insert(service.id, leaving);
        }
        self.names.insert(service.id, service.served_routes().iter().map(Route::name).collect());
        self.proven.insert(service.id, service.proven);
        for route in service.served_routes() {
            let (name, mut backends) = (route.name(), backends(view, service, route));
            let has_none_ready = route.forwards() && backends.is_empty();
            if has_none_ready {
                backends = backends_among(view, service, route, &|task| is_on_standby(view, task));
            }
            let compared = backends.iter().map(|backend| backend.version).max().unwrap_or(0);
            if compared != 0 {
                self.compared.insert(service.id, compared);
            }
            let served = ServedRoute {
                route: route.clone(),
                service: service.id,
                paused: service.paused_routes.contains(&name),
                users: content(view, route.basic_auth.as_ref()),
                certificate: content(view, route.certificate.as_ref()),
                canary: if service.is_on_trial() { compared } else { 0 },
                canary_share_ppm: service.spec.canary.map_or(0, |canary| canary.share_ppm),
                awaits_task: has_none_ready && (!backends.is_empty() || has_task_coming(view, service)),
                backends,
            };
            if self.routes.get(&name).is_none_or(|other| rank(view, other) < rank(view, &served)) {
                self.routes.insert(name, Arc::new(served));
            }
        }
    }

    /// Nodes get only the keys that they serve.
    fn certify(&mut self, view: &View) {
        let hosts: BTreeSet<&String> = view.routes().map(|(_, route)| &route.host).collect();
        let served = hosts.into_iter().filter(|host| view.needs_certificate(host)).filter_map(|host| {
            let order = view
                .certificate(host)
                .and_then(|it| it.request.order.as_ref())
                .filter(|it| !it.token.is_empty());
            let (token, answer) = order.map(|it| (it.token.clone(), it.answer.clone())).unwrap_or_default();
            let bundle = serving(view, host)
                .map(|it| it.bundle.clone())
                .or_else(|| order.map(|_| Content::default()))?;
            Some((host.clone(), Arc::new(ServedCertificate { name: host.clone(), bundle, token, answer })))
        });
        let (changed, gone) = differences(&self.certificates, &served.collect());
        gone.iter().for_each(|name| drop(self.certificates.remove(name)));
        self.certificates.extend(changed.into_iter().map(|served| (served.name.clone(), served)));
    }
}

/// Of two services with a route, the higher one serves it. The one that gives it up keeps it until the other is proven,
/// unless it has no task.
fn rank(view: &View, served: &ServedRoute) -> (bool, u8) {
    let Some(service) = view.service(served.service) else { return (false, 0) };
    let wants_it =
        service.pruned.is_none() && service.spec.routes.iter().any(|it| it.has_same_name(&served.route));
    let claim = match (wants_it, service.may_take_over()) {
        (true, true) => 2,
        (false, _) => 1,
        (true, false) => 0,
    };
    ((!served.backends.is_empty() && !served.awaits_task) || !served.route.forwards(), claim)
}

/// The tasks that take new requests of a route.
pub(super) fn backends(view: &View, service: &Service, route: &Route) -> Vec<RouteBackend> {
    let is_there = |task: &Task| task.node.and_then(|id| view.node(id)).is_some_and(|node| node.may_be_up());
    backends_among(view, service, route, &|task| task.is_wanted() && is_there(task))
}

fn backends_among(
    view: &View,
    service: &Service,
    route: &Route,
    serves: &dyn Fn(&Task) -> bool,
) -> Vec<RouteBackend> {
    let staleness = Staleness::new(view, service);
    let is_compared = service.is_on_trial() || is_judged_by_answers(view, service);
    let ready = running(view, service).filter(|task| route.forwards() && serves(task));
    let backend = |task: &Arc<Task>| {
        let is_stale = staleness.is_stale(task);
        // An update may change the port together with the program.
        let routes = match view.task_spec(task) {
            Some(own) if is_stale => &own.routes,
            _ => &service.spec.routes,
        };
        let own =
            routes.iter().find(|own| own.forwards() && (&own.host, &own.path) == (&route.host, &route.path));
        let found = task.status.container.as_ref().map_or(0, |container| container.http_port);
        let port = [own.unwrap_or(route).port, found].into_iter().find(|port| *port != 0);
        let port = port.unwrap_or(PORT_DEFAULT);
        let version = if is_compared && !is_stale { service.spec_version } else { 0 };
        Some(RouteBackend { address: address(view, task)?, port, version })
    };
    ready.filter_map(backend).collect()
}

/// The current content, whatever version the spec names: a rollback must not bring back a revoked password or an expired
/// certificate.
pub(super) fn content(view: &View, secret: Option<&SecretReference>) -> Content {
    secret
        .and_then(|secret| Some(view.secret(secret.id?)?.versions.last()?.content.clone()))
        .unwrap_or_default()
}

fn has_task_coming(view: &View, service: &Service) -> bool {
    // The successor of a task that has ended comes only with the next write.
    let is_replaced = |task: &Task| {
        task.status.state.is_ended() && should_restart(view, &service.spec.task.restart, task, task.status.at)
    };
    view.wanted_tasks(service.id).any(|task| task.status.state < TaskState::Running || is_replaced(task))
}

fn running<'v>(view: &'v View, service: &Service) -> impl Iterator<Item = &'v Arc<Task>> + use<'v> {
    view.service_tasks(service.id).filter(|task| task.status.state == TaskState::Running)
}

fn address(view: &View, task: &Task) -> Option<std::net::Ipv4Addr> {
    let ingress = view.ingress()?.id;
    task.networks.iter().find(|place| place.network == ingress).map(|place| place.address)
}

/// What is new or has changed, and the names of what is gone.
fn differences<T: Eq>(
    old: &OrdMap<String, Arc<T>>,
    new: &OrdMap<String, Arc<T>>,
) -> (Vec<Arc<T>>, Vec<String>) {
    let (mut changed, mut gone) = (Vec::new(), Vec::new());
    for item in old.diff(new) {
        match item {
            DiffItem::Add(_, value) | DiffItem::Update { new: (_, value), .. } => {
                changed.push(Arc::clone(value))
            }
            DiffItem::Remove(name, _) => gone.push(name.clone()),
        }
    }
    (changed, gone)
}
