//! A small swarm whose planners and agents a test runs step by step.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    CertIssuer, Change, Cluster, ClusterId, ClusterSpec, JoinTokens, Meta, Network, NetworkId, NetworkSpec,
    NetworkTarget, Node, NodeId, Object, RootCa, Service, ServiceId, ServiceMode, ServiceNetwork,
    ServiceSpec, Task, TaskState, TaskStatus, Timestamp, Transaction, UpdateStatus,
};
use skep_store::{Store, View};

use crate::placement::scheduler::fixture::node;
use crate::rounds::reconciler::ROUND_OBJECTS_MAX;
use crate::rounds::round::Round;
use crate::{Transition, planners};

pub(super) struct World {
    pub(super) store: Store,
    pub(super) now: Timestamp,
    pub(super) leading_since: Timestamp,
    pub(super) wake_at: Option<Timestamp>,
    pub(super) settled: Vec<u64>,
    /// Whether agents at once prepare the tasks that are to take over from running ones.
    pub(super) prepares: bool,
}

impl World {
    /// Creates a cluster with this many ready nodes, each with 4 CPUs and 8 GiB.
    pub(super) fn new(nodes: u128) -> Self {
        let start = Timestamp::from_nanos(1_000_000_000_000);
        let mut world = Self {
            store: Store::default(),
            now: start,
            leading_since: start,
            wake_at: None,
            settled: Vec::new(),
            prepares: true,
        };
        let issuer = CertIssuer { public_key: vec![1], ..CertIssuer::default() };
        let root_ca = RootCa { certificate_pem: String::new(), key_pem: String::new(), issuer };
        let cluster = Cluster {
            id: ClusterId::new(1),
            meta: Meta::default(),
            spec: ClusterSpec::default(),
            root_ca,
            root_rotation: None,
            cross_certificates: Vec::new(),
            join_tokens: JoinTokens::default(),
            epoch: 0,
            unlock_key: skep_model::UnlockKey::default(),
            http_keys: None,
            quotas: Vec::new(),
            format: 10,
        };
        // Large enough for many tasks, as in a real swarm.
        let subnet = "10.255.0.0/16".parse().ok();
        let ingress = NetworkSpec { name: "ingress".into(), ingress: true, subnet, ..NetworkSpec::default() };
        let app = NetworkSpec { name: "app".into(), ..NetworkSpec::default() };
        world.write(vec![
            Change::Create(cluster.into()),
            Change::Create(network(1, ingress).into()),
            Change::Create(network(2, app).into()),
        ]);
        world.write((1..=nodes).map(|id| Change::Create(node(id).into())).collect());
        world
    }

    pub(super) fn write(&mut self, changes: Vec<Change>) {
        let index = self.store.view().version() + 1;
        self.store.apply(index, self.now, Transaction { changes }).unwrap();
    }

    pub(super) fn view(&self) -> View {
        self.store.view()
    }

    /// Runs all planners until they have nothing to change. Fails if they never finish.
    pub(super) fn settle(&mut self) {
        for _ in 0..50 {
            let plan = |settled| {
                Round::plan(&planners(self.leading_since), &self.view(), self.now, ROUND_OBJECTS_MAX, settled)
            };
            let (round, again) = (plan(&self.settled), plan(&[]));
            (self.wake_at, self.settled) = (round.wake_at, round.settled);
            let transaction = round.scratch.into_transaction();
            assert_eq!(
                transaction,
                again.scratch.into_transaction(),
                "a planner is not pure, or skips too much"
            );
            let changes = if transaction.changes.is_empty() { self.prepared() } else { transaction.changes };
            if changes.is_empty() {
                return;
            }
            self.write(changes);
        }
        panic!("the planners do not come to rest");
    }

    fn prepared(&self) -> Vec<Change> {
        let view = self.view();
        let waiting = view.tasks().filter(|task| {
            self.prepares
                && (task.desired, task.status.state) == (TaskState::Ready, TaskState::Assigned)
                && crate::tasks::slots::in_same_slot(&view, task).any(|other| other.is_wanted())
        });
        let status = || TaskStatus { state: TaskState::Ready, at: self.now, ..TaskStatus::default() };
        waiting.map(|task| Change::Update(Task { status: status(), ..Task::clone(task) }.into())).collect()
    }

    pub(super) fn wait(&mut self, duration: Duration) {
        self.now = self.now.plus(duration);
        self.settle();
    }

    /// Deploys a service, or changes its spec as a user would.
    pub(super) fn deploy(&mut self, spec: ServiceSpec) -> ServiceId {
        self.deploy_as(77, spec)
    }

    pub(super) fn deploy_as(&mut self, id: u128, spec: ServiceSpec) -> ServiceId {
        let id = ServiceId::new(id);
        let changes = match self.view().service(id) {
            Some(old) => Transition::to(&self.view(), old, spec, self.now).changes(),
            None => {
                let (service, revision) = Service::new(id, spec.into(), self.now);
                vec![Change::Create(service.into()), Change::Create(revision.into())]
            }
        };
        self.write(changes);
        self.settle();
        id
    }

    pub(super) fn service(&self) -> Arc<Service> {
        self.view().services().next().unwrap().clone()
    }

    /// The update status of the only service.
    pub(super) fn update(&self) -> UpdateStatus {
        self.service().update.as_deref().cloned().unwrap()
    }

    /// Where a rollback of the only service leads.
    pub(super) fn rollback_target(&self) -> Option<ServiceSpec> {
        Some(crate::rollback_target(&self.view(), &self.service(), Default::default()).ok()?.spec)
    }

    /// Changes a node.
    pub(super) fn change_node(&mut self, id: u128, change: impl FnOnce(&mut Node)) {
        let mut node = Node::clone(self.view().node(NodeId::new(id)).unwrap());
        change(&mut node);
        self.write(vec![Change::Update(node.into())]);
        self.settle();
    }

    /// Advances the time until the planners wait for nothing more, while agents do what is desired.
    pub(super) fn finish(&mut self) {
        self.work();
        for _ in 0..200 {
            let Some(moment) = self.wake_at.filter(|&moment| moment > self.now) else { return };
            self.now = moment;
            self.settle();
            self.work();
        }
        panic!("there is always something to wait for");
    }

    /// Makes agents report this state for all matching tasks.
    pub(super) fn report(&mut self, state: TaskState, fits: impl Fn(&Task) -> bool) {
        let view = self.view();
        let reported = view.tasks().filter(|task| task.is_assigned() && fits(task)).map(|task| {
            assert!(task.status.state.may_become(state), "{} -> {state}", task.status.state);
            let container =
                (state == TaskState::Running).then(Box::default).or_else(|| task.status.container.clone());
            let status = TaskStatus { state, at: self.now, container, ..TaskStatus::default() };
            Change::Update(Object::Task(Arc::new(Task { status, ..Task::clone(task) })))
        });
        let reported = reported.collect();
        self.write(reported);
        self.settle();
    }

    /// Makes agents do what is desired, until nothing changes.
    pub(super) fn work(&mut self) {
        for _ in 0..50 {
            let before = self.view().version();
            self.report(TaskState::Running, is_to_run);
            self.report(TaskState::Shutdown, |task| {
                task.desired > TaskState::Complete && !task.status.state.is_ended()
            });
            if self.view().version() <= before + 2 {
                return;
            }
        }
        panic!("the agents do not come to rest");
    }

    pub(super) fn count(&self, fits: impl Fn(&Task) -> bool) -> usize {
        self.view().tasks().filter(|task| fits(task)).count()
    }

    pub(super) fn running(&self) -> usize {
        self.count(|task| task.status.state == TaskState::Running)
    }
}

/// Whether an agent would start the task now.
pub(super) fn is_to_run(task: &Task) -> bool {
    matches!(task.desired, TaskState::Running | TaskState::Complete) && task.status.state < TaskState::Running
}

pub(super) fn network(id: u128, spec: NetworkSpec) -> Network {
    Network::new(NetworkId::new(id), spec)
}

pub(super) fn spec(replicas: u64) -> ServiceSpec {
    let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
    spec.task.container.image = "web:1".into();
    spec.task.networks = vec![ServiceNetwork {
        target: NetworkTarget::Id(NetworkId::new(2)),
        aliases: Vec::new(),
        options: Default::default(),
    }];
    spec.mode = ServiceMode::Replicated { replicas };
    spec
}

impl World {
    /// Stores the service as a format before 10 did, and migrates it.
    pub(super) fn migrate(&mut self, service: Service) {
        self.write(vec![Change::Update(Service { releases: Box::default(), ..service }.into())]);
        let changes = crate::migration::changes(&self.view()).collect();
        self.write(changes);
        assert!(!crate::migration::is_due(&self.view()));
    }
}
