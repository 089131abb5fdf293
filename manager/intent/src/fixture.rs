//! A swarm and specs for the tests of intents.

use skep_model::{
    Change, DataId, Meta, Mount, MountKind, Node, NodeDescription, NodeId, NodeRole, NodeSpec, NodeState,
    NodeStatus, ReleaseState, Route, STACK_LABEL, Service, ServiceMode, ServiceSpec, StackSpec, TaskId,
    Timestamp, Volume, VolumeMount, directory_volume,
};
use skep_store::{Scratch, Store, View};

use crate::services::{CreateService, UpdateService};
use crate::stacks::{DeployStack, StackRequest};
use crate::{Context, Decision, Intent, decide};

pub(crate) const NOW: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);
pub(crate) const NONE: [&str; 0] = [];

/// A swarm of the nodes `a` and `b`, in which no planner runs.
pub(crate) struct Swarm {
    pub(crate) view: View,
    ids: std::cell::Cell<u128>,
}

impl Swarm {
    pub(crate) fn with(services: &[ServiceSpec]) -> Self {
        let mut swarm = Self { view: Store::default().view(), ids: 100.into() };
        swarm.apply([node(1, "a", NodeState::Ready), node(2, "b", NodeState::Ready)]);
        for spec in services {
            swarm.view = swarm.decide(&swarm.creation(spec)).after;
        }
        swarm
    }

    pub(crate) fn apply(&mut self, changes: impl IntoIterator<Item = Change>) {
        let mut scratch = Scratch::new(self.view.clone());
        scratch.apply(changes);
        self.view = scratch.view();
    }

    /// Lets the first release of this service succeed.
    pub(crate) fn prove(&mut self, name: &str) {
        let mut service = Service::clone(self.view.service_named(name).unwrap());
        (service.proven, service.releases.wanted.state) = (1, ReleaseState::Proven);
        self.apply([Change::Update(service.into())]);
    }

    pub(crate) fn id(&self) -> u128 {
        self.ids.replace(self.ids.get() + 1)
    }

    pub(crate) fn decide<I: Intent>(&self, intent: &I) -> Decision<I::Outcome> {
        decide(&self.view, intent, Context { caller: None, now: NOW }).unwrap()
    }

    pub(crate) fn needs(&self, intent: &impl Intent) -> Vec<String> {
        self.decide(intent).findings.iter().filter_map(crate::Finding::consent).collect()
    }

    /// The codes and subjects of all that the user is told.
    pub(crate) fn reported(&self, intent: &impl Intent) -> Vec<String> {
        let findings = self.decide(intent).findings.into_iter().filter(crate::Finding::is_reported);
        findings.map(|finding| format!("{}:{}", finding.code.word(), finding.subject)).collect()
    }

    pub(crate) fn creation(&self, spec: &ServiceSpec) -> CreateService {
        CreateService::new(spec.clone().into(), &|| self.id()).unwrap()
    }

    pub(crate) fn file(
        &self,
        services: &[ServiceSpec],
        change: impl FnOnce(&mut StackRequest),
    ) -> DeployStack {
        let name = services[0].stack().unwrap().to_owned();
        let mut request =
            StackRequest::from(StackSpec { name, services: services.to_vec(), ..StackSpec::default() });
        change(&mut request);
        DeployStack::new(request, &|| self.id())
    }

    /// What it takes to give a service this spec: in a file, and alone, as Docker's client sends it.
    pub(crate) fn needs_for(&self, spec: &ServiceSpec) -> [Vec<String>; 2] {
        let alone = match self.view.service_named(&spec.name) {
            None => self.needs(&self.creation(spec)),
            Some(_) => self.needs(&UpdateService::new(&spec.name, None, spec.clone().into()).unwrap()),
        };
        [self.needs(&self.file(std::slice::from_ref(spec), |_| {})), alone]
    }
}

pub(crate) fn node(id: u128, hostname: &str, state: NodeState) -> Change {
    let node = Node {
        id: NodeId::new(id),
        meta: Meta::default(),
        spec: NodeSpec::default(),
        role: NodeRole::Worker,
        description: NodeDescription { hostname: hostname.into(), ..NodeDescription::default() },
        status: NodeStatus { state, ..NodeStatus::default() },
        manager: None,
        key_digest: String::new(),
        certificate: None,
        number: 0,
    };
    Change::Update(node.into())
}

/// A slot of `shop_db` has the volume `rows` on node `a`.
pub(crate) fn record(slot: u32) -> Change {
    Change::Create(volume(slot).into())
}

/// The same for a directory of that node.
pub(crate) fn in_directory(path: &str) -> Change {
    let name = directory_volume(path);
    let id = Volume::id_of("shop_db", 1, &name);
    Change::Create(Volume { id, name, directory: path.into(), ..volume(1) }.into())
}

pub(crate) fn volume(slot: u32) -> Volume {
    Volume {
        id: Volume::id_of("shop_db", slot, "rows"),
        meta: Meta::default(),
        name: "rows".into(),
        service: "shop_db".into(),
        slot,
        node: NodeId::new(1),
        hostname: "a".into(),
        task: TaskId::new(1),
        since: NOW,
        left: None,
        data: DataId::default(),
        directory: String::new(),
        target: String::new(),
        image: String::new(),
        stack: String::new(),
        path_in_file: String::new(),
    }
}

/// `places` are names of volumes, or paths of the host.
pub(crate) fn service(name: &str, image: &str, places: &[&str]) -> ServiceSpec {
    let labels = [(STACK_LABEL.into(), name.split_once('_').unwrap().0.into())].into();
    let mut spec = ServiceSpec { name: name.into(), labels, ..ServiceSpec::default() };
    spec.task.container.image = image.into();
    for (index, place) in places.iter().enumerate() {
        let kind = match place.starts_with('/') {
            true => MountKind::bind(*place),
            false => MountKind::Volume(VolumeMount { name: (*place).into(), ..VolumeMount::default() }),
        };
        spec.task.container.mounts.push(Mount { target: format!("/data{index}"), kind, read_only: false });
    }
    spec
}

pub(crate) fn changed(mut spec: ServiceSpec, change: impl FnOnce(&mut ServiceSpec)) -> ServiceSpec {
    change(&mut spec);
    spec
}

pub(crate) fn db() -> ServiceSpec {
    service("shop_db", "postgres:16", &["rows"])
}

pub(crate) fn scaled(spec: ServiceSpec, replicas: u64) -> ServiceSpec {
    ServiceSpec { mode: ServiceMode::Replicated { replicas }, ..spec }
}

/// A URL that ends in `!` is restricted.
pub(crate) fn routed(name: &str, image: &str, urls: &[&str]) -> ServiceSpec {
    let route = |url: &&str| {
        let allow = Vec::from_iter(url.ends_with('!').then(|| "10.0.0.0/8".to_owned()));
        Route { port: 80, allow, ..Route::at(&format!("http://{}", url.trim_end_matches('!'))).unwrap() }
    };
    ServiceSpec { routes: urls.iter().map(route).collect(), ..service(name, image, &[]) }
}
