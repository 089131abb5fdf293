//! Tests which changes need consent, through each intent that can express them.

use skep_model::{
    Availability, Change, DataId, Meta, Mount, MountKind, Node, NodeDescription, NodeId, NodeRole, NodeSpec,
    NodeState, NodeStatus, ReleaseState, Route, STACK_LABEL, STOPPED_LABEL, Service, ServiceMode,
    ServiceSpec, StackSpec, TaskId, Timestamp, Volume, VolumeMount,
};
use skep_store::{Scratch, Store, View};

use crate::nodes::{DrainNode, UpdateNode};
use crate::services::{CreateService, RemoveService, UpdateService};
use crate::stacks::{DeployStack, RemoveStack, RollBackStack, StackRequest};
use crate::{CONSENT_LABEL, Context, Decision, Intent, decide};

const NOW: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);
const NONE: [&str; 0] = [];

/// A swarm of the nodes `a` and `b`, in which no planner runs.
struct Swarm {
    view: View,
    ids: std::cell::Cell<u128>,
}

impl Swarm {
    fn with(services: &[ServiceSpec]) -> Self {
        let mut swarm = Self { view: Store::default().view(), ids: 100.into() };
        swarm.apply([node(1, "a", NodeState::Ready), node(2, "b", NodeState::Ready)]);
        for spec in services {
            swarm.view = swarm.decide(&swarm.creation(spec)).after;
        }
        swarm
    }

    fn apply(&mut self, changes: impl IntoIterator<Item = Change>) {
        let mut scratch = Scratch::new(self.view.clone());
        scratch.apply(changes);
        self.view = scratch.view();
    }

    fn id(&self) -> u128 {
        self.ids.replace(self.ids.get() + 1)
    }

    fn decide<I: Intent>(&self, intent: &I) -> Decision<I::Outcome> {
        decide(&self.view, intent, Context { caller: None, now: NOW }).unwrap()
    }

    fn needs(&self, intent: &impl Intent) -> Vec<String> {
        self.decide(intent).findings.iter().filter_map(crate::Finding::consent).collect()
    }

    fn creation(&self, spec: &ServiceSpec) -> CreateService {
        CreateService::new(spec.clone().into(), &|| self.id()).unwrap()
    }

    fn file(&self, services: &[ServiceSpec], change: impl FnOnce(&mut StackRequest)) -> DeployStack {
        let name = services[0].stack().unwrap().to_owned();
        let mut request =
            StackRequest::from(StackSpec { name, services: services.to_vec(), ..StackSpec::default() });
        change(&mut request);
        DeployStack::new(request, &|| self.id()).unwrap()
    }

    /// What it takes to give a service this spec: in a file, and alone, as Docker's client sends it.
    fn needs_for(&self, spec: &ServiceSpec) -> [Vec<String>; 2] {
        let alone = match self.view.service_named(&spec.name) {
            None => self.needs(&self.creation(spec)),
            Some(_) => self.needs(&UpdateService::new(&spec.name, None, spec.clone().into()).unwrap()),
        };
        [self.needs(&self.file(std::slice::from_ref(spec), |_| {})), alone]
    }
}

fn node(id: u128, hostname: &str, state: NodeState) -> Change {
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
fn record(slot: u32) -> Change {
    let volume = Volume {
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
    };
    Change::Create(volume.into())
}

/// `places` are names of volumes, or paths of the host.
fn service(name: &str, image: &str, places: &[&str]) -> ServiceSpec {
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

fn changed(mut spec: ServiceSpec, change: impl FnOnce(&mut ServiceSpec)) -> ServiceSpec {
    change(&mut spec);
    spec
}

fn db() -> ServiceSpec {
    service("shop_db", "postgres:16", &["rows"])
}

fn scaled(spec: ServiceSpec, replicas: u64) -> ServiceSpec {
    ServiceSpec { mode: ServiceMode::Replicated { replicas }, ..spec }
}

/// A URL that ends in `!` is restricted.
fn routed(name: &str, image: &str, urls: &[&str]) -> ServiceSpec {
    let route = |url: &&str| {
        let allow = Vec::from_iter(url.ends_with('!').then(|| "10.0.0.0/8".to_owned()));
        Route { port: 80, allow, ..Route::at(&format!("http://{}", url.trim_end_matches('!'))).unwrap() }
    };
    ServiceSpec { routes: urls.iter().map(route).collect(), ..service(name, image, &[]) }
}

#[test]
fn the_same_program_on_the_same_data_needs_consent_with_and_without_a_file() {
    let stopped = changed(scaled(db(), 0), |spec| drop(spec.labels.insert(STOPPED_LABEL.into(), "1".into())));
    for (running, new) in [
        (db(), service("shop_pg", "postgres:16", &["rows"])),
        (db(), service("shop_pg", "docker.io/library/postgres:17", &["rows"])),
        (db(), service("shop_pg", "postgres:16", &["rows", "dumps"])),
        (db(), service("staging_db", "postgres:16", &["rows"])),
        (stopped, service("shop_pg", "postgres:16", &["rows"])),
        (service("shop_db", "postgres", &["/srv/pg"]), service("staging_db", "postgres", &["/srv/pg/"])),
    ] {
        let consent = vec![format!("second-writer:{}", new.name)];
        assert_eq!(Swarm::with(&[running]).needs_for(&new), [consent.clone(), consent], "{new:?}");
    }
}

#[test]
fn other_sharing_asks_nothing() {
    let pg = || service("shop_pg", "postgres:16", &["rows"]);
    let on = |spec, host: &str| {
        changed(spec, |spec| spec.task.placement.constraints.push(format!("node.hostname=={host}")))
    };
    for (running, new) in [
        (db(), service("shop_pg", "postgres:16", &["other"])),
        (db(), service("shop_backup", "restic", &["rows"])),
        (db(), changed(pg(), |spec| spec.task.container.command = vec!["pg_dump".into()])),
        (db(), changed(pg(), |spec| spec.task.container.mounts[0].read_only = true)),
        (db(), scaled(pg(), 0)),
        (scaled(db(), 0), pg()),
        (scaled(db(), 3), pg()),
        (on(db(), "a"), on(pg(), "b")),
        (service("a_web", "nginx", &["/var/log/nginx"]), service("b_web", "nginx", &["/var/log/nginx"])),
        (service("a_web", "app", &["a", "/srv/logs"]), service("b_web", "app", &["b", "/srv/logs"])),
        (service("a_agent", "app", &["/run/docker.sock"]), service("b_agent", "app", &["/run/docker.sock"])),
        (
            db(),
            changed(pg(), |spec| {
                drop(spec.labels.insert(CONSENT_LABEL.into(), "stranded, second-writer".into()))
            }),
        ),
    ] {
        assert_eq!(Swarm::with(&[running]).needs_for(&new), [NONE; 2], "{new:?}");
    }
}

#[test]
fn a_file_that_names_both_writers_or_prunes_one_asks_nothing() {
    let (swarm, pg) = (Swarm::with(&[db()]), [service("shop_pg", "postgres:16", &["rows"])]);
    assert_eq!(swarm.needs(&swarm.file(&[db(), pg[0].clone()], |_| {})), NONE);
    assert_eq!(swarm.needs(&swarm.file(&pg, |request| request.left_out.push("shop_db".into()))), NONE);
    assert_eq!(swarm.needs(&swarm.file(&pg, |request| request.prune = true)), NONE);
}

#[test]
fn without_a_file_other_variables_mean_another_service() {
    let worker = changed(service("shop_pg", "postgres:16", &["rows"]), |spec| {
        spec.task.container.environment.push("A=1".into())
    });
    assert_eq!(Swarm::with(&[db()]).needs_for(&worker), [vec!["second-writer:shop_pg"], vec![]]);
}

#[test]
fn sharing_that_exists_survives_updates() {
    let swarm = Swarm::with(&[db(), service("shop_pg", "postgres:16", &["rows"])]);
    assert_eq!(swarm.needs_for(&service("shop_pg", "postgres:17", &["rows", "dumps"])), [NONE; 2]);
}

#[test]
fn a_second_replica_on_a_volume_needs_consent_once_unless_a_file_names_it() {
    let mut swarm = Swarm::with(&[db()]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [NONE; 2], "it has no data yet");
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [vec![], vec!["shared-volume:shop_db"]]);
    assert_eq!(
        swarm.needs_for(&scaled(service("shop_db", "postgres:16", &["rows{{.Task.Slot}}"]), 2)),
        [NONE; 2]
    );
    swarm.apply([record(2)]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [NONE; 2]);
}

#[test]
fn a_restricted_route_does_not_go_while_what_it_guards_is_served() {
    let swarm = Swarm::with(&[routed("shop_web", "app", &["shop.test", "shop.test/admin!"])]);
    let consent = vec!["opened-route:shop_web"];
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &["shop.test"])), [consent.clone(), consent]);
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &["shop.test", "shop.test/admin"])), [NONE; 2]);
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &[])), [NONE; 2]);

    for (image, needed) in [("app", &["opened-route:shop_admin"][..]), ("adminer", &[])] {
        let web = routed("shop_web", "app", &["shop.test"]);
        let swarm = Swarm::with(&[web.clone(), routed("shop_admin", image, &["shop.test/admin!"])]);
        let removal = |with| RemoveService { reference: "shop_admin".into(), with };
        assert_eq!(swarm.needs(&removal(Vec::new())), needed);
        assert_eq!(swarm.needs(&removal(vec![swarm.view.service_named("shop_web").unwrap().id])), NONE);
        assert_eq!(swarm.needs(&swarm.file(&[web], |request| request.prune = true)), needed);
        assert_eq!(swarm.needs(&RemoveStack { name: "shop".into() }), NONE);
    }
}

#[test]
fn the_rollback_of_a_release_that_has_never_worked_ends_its_restriction_unasked() {
    let mut swarm = Swarm::with(&[]);
    let deploy = |swarm: &mut Swarm, image, urls| {
        swarm.view = swarm.decide(&swarm.file(&[routed("shop_web", image, urls)], |_| {})).after;
    };
    deploy(&mut swarm, "app:1", &["shop.test"][..]);
    let mut web = Service::clone(swarm.view.service_named("shop_web").unwrap());
    (web.proven, web.releases.wanted.state) = (1, ReleaseState::Proven);
    swarm.apply([Change::Update(web.into())]);
    deploy(&mut swarm, "app:2", &["shop.test", "shop.test/admin!"]);
    let rollback = RollBackStack { name: "shop".into(), revision: Some(1), request: Default::default() };
    let findings = swarm.decide(&rollback).findings;
    assert_eq!(
        Vec::from_iter(findings.iter().map(|it| (it.code.word(), it.consent()))),
        [("opened-route", None)]
    );
}

#[test]
fn a_removal_takes_no_service_of_another_stack_with_it() {
    let swarm = Swarm::with(&[db(), service("blog_web", "app", &[])]);
    let with = vec![swarm.view.service_named("blog_web").unwrap().id];
    let removal = RemoveService { reference: "shop_db".into(), with };
    let refusal = decide(&swarm.view, &removal, Context { caller: None, now: NOW }).unwrap_err();
    assert!(matches!(&refusal, crate::ControlError::NotFound(text) if !text.contains("blog")), "{refusal}");
}

#[test]
fn a_drain_needs_consent_for_the_data_of_a_dead_node_and_for_no_other() {
    let drain = |name: &str| DrainNode { reference: name.into() };
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&drain("a")), NONE);
    swarm.apply([node(1, "a", NodeState::Down)]);
    assert_eq!(swarm.needs(&drain("a")), ["lost-data:shop_db"]);
    assert!(swarm.decide(&drain("a")).findings[0].consequence.contains("WITHOUT this data"));
    assert_eq!(swarm.needs(&drain("b")), NONE);
    assert_eq!(
        swarm.needs_for(&service("shop_db", "postgres:16.1", &["rows"])),
        [NONE; 2],
        "a dead node blocks no hotfix"
    );

    // It was drained while it was up, so its data is still expected back.
    swarm.apply([node(1, "a", NodeState::Ready)]);
    let spec = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
    swarm.view = swarm.decide(&UpdateNode { reference: "a".into(), version: 0, spec }).after;
    let mut drained = Node::clone(swarm.view.node(NodeId::new(1)).unwrap());
    drained.status.state = NodeState::Down;
    swarm.apply([Change::Update(drained.into())]);
    assert_eq!(swarm.needs(&drain("a")), ["stranded:shop_db"]);
}

#[test]
fn a_volume_in_a_directory_strands_its_service_before_the_node_has_reported_it() {
    let mut bound = db();
    let options = [("type", "none"), ("o", "bind"), ("device", "/srv/pg")]
        .map(|(key, value)| (key.into(), value.into()));
    bound.task.container.mounts[0].kind = MountKind::Volume(VolumeMount {
        name: "rows".into(),
        options: options.into(),
        ..VolumeMount::default()
    });
    let mut swarm = Swarm::with(&[bound]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&DrainNode { reference: "a".into() }), ["stranded:shop_db"]);
}
