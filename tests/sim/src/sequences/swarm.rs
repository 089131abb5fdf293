//! The real control API and planners on a store without Raft, and one node that does at once what it is told.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_manager::{ControlApi, ControlError, PreStartSteps, RevisionRequest, RollbackOptions};
use skep_model::{
    Change, ContainerStatus, Content, ContentSpec, Meta, Network, NetworkId, NetworkSpec, Node,
    NodeDescription, NodeId, NodeRole, NodeSpec, NodeState, NodeStatus, STOPPED_LABEL, SecretId, ServiceMode,
    ServiceSpec, Task, TaskId, TaskState, TaskStatus, Timestamp, Transaction,
};
use skep_runtime::{Clock, Env, Random};
use skep_store::testing::DirectProposer;
use skep_store::{Store, View};

use super::project::{Command, MIGRATE, Project, REPORT, SCALED_REPLICAS, STACK, Version, WEB, WORKER};

/// How long migrations and scheduled runs take, and how long a crashing program runs.
const RUN_TIME: Duration = Duration::from_secs(2);
/// The planners look at schedules twice a minute. All else that they wait for here comes sooner.
const QUIET: Duration = Duration::from_secs(20);

/// A bug against one of the five rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Plant {
    DeploymentLiftsStopAtOnce,
    RollbackUndoesLastRevision,
    RollbackLiftsRestrictions,
    RollbackRunsMigration,
    ProofWithoutRunningTime,
}

pub(super) struct Swarm {
    store: Arc<Store>,
    now: Timestamp,
    project: Project,
    plant: Option<Plant>,
    /// How long the node was asked to monitor its running tasks.
    monitored: BTreeMap<TaskId, Duration>,
}

/// What the node does with a task next.
enum Step {
    Report(TaskState, Option<u64>),
    WaitUntil(Timestamp),
    Rest,
}

#[derive(Debug)]
struct StoppedClock(Timestamp);

impl Clock for StoppedClock {
    fn now(&self) -> Timestamp {
        self.0
    }
}

pub(super) fn is_migration(spec: &ServiceSpec) -> bool {
    spec.name == MIGRATE || spec.name.ends_with("pre_start")
}

impl Swarm {
    pub(super) async fn new(project: Project, plant: Option<Plant>) -> Self {
        let now = Timestamp::from_nanos(1_000_000_000_000);
        let swarm = Self { store: Arc::default(), now, project, plant, monitored: BTreeMap::new() };
        let node = Node {
            id: NodeId::new(1),
            meta: Meta::default(),
            spec: NodeSpec::default(),
            role: NodeRole::Worker,
            description: NodeDescription::default(),
            status: NodeStatus { state: NodeState::Ready, ..NodeStatus::default() },
            manager: None,
            key_digest: String::new(),
            certificate: None,
            number: 0,
        };
        let ingress = NetworkSpec { name: "ingress".into(), ingress: true, ..NetworkSpec::default() };
        swarm.write(vec![
            Change::Create(node.into()),
            Change::Create(Network::new(NetworkId::new(1), ingress).into()),
        ]);
        for name in ["key", "users"] {
            let spec = ContentSpec { name: name.into(), ..ContentSpec::default() };
            swarm.control().create_content::<SecretId>(spec, Content(b"ann:secret".into())).await.unwrap();
        }
        swarm
    }

    pub(super) fn fork(&self) -> Self {
        Self { store: Arc::new(self.store.fork()), monitored: self.monitored.clone(), ..*self }
    }

    pub(super) fn view(&self) -> View {
        self.store.view()
    }

    pub(super) fn control(&self) -> ControlApi {
        let env = Env::new(Arc::new(StoppedClock(self.now)), Random::seeded(self.view().version()));
        ControlApi::new(env.clone(), DirectProposer::writer_to(Arc::clone(&self.store), env))
    }

    /// Gives a command as the command line would. `version` is the one that a deployment has.
    pub(super) async fn give(&mut self, command: Command, version: Version) -> Result<(), ControlError> {
        self.now = self.now.plus(Duration::from_millis(1));
        let lift_restrictions = self.plant == Some(Plant::RollbackLiftsRestrictions);
        let options = RollbackOptions { lift_restrictions, ..RollbackOptions::default() };
        match command {
            Command::Deploy(quality) => {
                if self.plant == Some(Plant::DeploymentLiftsStopAtOnce) && version > 1 {
                    self.set_worker_stopped(false).await?;
                }
                self.control().deploy_stack(self.project.spec(version, quality), true).await.map(drop)
            }
            Command::StackRollback => {
                let last = skep_manager::current_revision(&self.view(), STACK) - 1;
                let target = (self.plant == Some(Plant::RollbackUndoesLastRevision)).then_some(last);
                let request = RevisionRequest { options, ..RevisionRequest::default() };
                self.control().rollback_stack(STACK, target, &request).await?;
                if self.plant == Some(Plant::RollbackRunsMigration) {
                    self.control().restart_service(MIGRATE).await?;
                }
                Ok(())
            }
            Command::RollbackWeb => self.control().rollback_service(WEB, None, options).await.map(drop),
            Command::StopWorker => self.set_worker_stopped(true).await,
            Command::StartWorker => self.set_worker_stopped(false).await,
            Command::RestartWeb => self.control().restart_service(WEB).await,
            Command::ScaleWeb => self.control().scale_service(WEB, SCALED_REPLICAS).await,
            Command::Rotate => {
                let content = Content(self.view().version().to_string().into());
                self.control()
                    .rotate_content::<SecretId>("key", None, content, PreStartSteps::Run)
                    .await
                    .map(drop)
            }
        }
    }

    async fn set_worker_stopped(&self, is_stopped: bool) -> Result<(), ControlError> {
        let mut spec = ServiceSpec::clone(&self.view().find_service(WORKER)?.spec);
        if spec.labels.remove(STOPPED_LABEL).is_some() == is_stopped {
            return Ok(());
        }
        if is_stopped {
            spec.labels.insert(STOPPED_LABEL.into(), "1".into());
        }
        spec.mode = ServiceMode::Replicated { replicas: (!is_stopped).into() };
        self.control().update_service(WORKER, None, spec).await
    }

    /// Lets this time pass, or less if all comes to rest. `check` sees each state, with the specs of the tasks that have
    /// just started.
    pub(super) fn run(
        &mut self,
        time: Duration,
        mut check: impl FnMut(&View, &[Arc<ServiceSpec>]) -> Result<(), String>,
    ) -> Result<(), String> {
        let end = self.now.plus(time);
        for _ in 0..500 {
            let (planned, mut wake_at) = skep_plan::plan_once(&self.view(), self.now);
            let has_planned = self.write(planned.changes);
            let view = self.view();
            let (mut reports, mut started) = (Vec::new(), Vec::new());
            for task in view.tasks().filter(|task| task.is_assigned() && !task.status.state.is_ended()) {
                match self.step(&view, task) {
                    Step::Report(state, monitored_ms) => {
                        if state == TaskState::Starting {
                            started.extend(view.task_spec(task).cloned());
                        }
                        let at = if state == task.status.state { task.status.at } else { self.now };
                        let container =
                            Some(Box::new(ContainerStatus { monitored_ms, ..ContainerStatus::default() }));
                        let status = TaskStatus { state, at, container, ..TaskStatus::default() };
                        reports.push(Change::Update(Task { status, ..Task::clone(task) }.into()));
                    }
                    Step::WaitUntil(moment) => {
                        wake_at = Some(wake_at.map_or(moment, |other| other.min(moment)))
                    }
                    Step::Rest => {}
                }
            }
            let has_reported = self.write(reports);
            check(&self.view(), &started)?;
            match wake_at {
                _ if has_planned || has_reported => {}
                Some(moment) if moment.since(self.now) > QUIET => return Ok(()),
                Some(moment) if moment <= end => self.now = moment,
                Some(_) => {
                    self.now = end;
                    return Ok(());
                }
                None => return Ok(()),
            }
        }
        Err("the planners do not come to rest".into())
    }

    fn step(&mut self, view: &View, task: &Task) -> Step {
        let spec = view.task_spec(task).unwrap();
        let image = &spec.task.container.image;
        let monitored_ms = task.status.container.as_ref().and_then(|container| container.monitored_ms);
        let end = if (is_migration(spec) && image.ends_with("BadMigration"))
            || (spec.name == WEB && image.ends_with("Crashing"))
        {
            Some(TaskState::Failed)
        } else {
            (is_migration(spec) || spec.name == REPORT).then_some(TaskState::Complete)
        };
        let after = |time, step| {
            let moment = task.status.at.plus(time);
            if moment <= self.now { step } else { Step::WaitUntil(moment) }
        };
        match (task.status.state, task.desired) {
            _ if !task.is_wanted() => Step::Report(TaskState::Shutdown, monitored_ms),
            (TaskState::Assigned, TaskState::Ready) => Step::Report(TaskState::Ready, None),
            (_, TaskState::Ready) => Step::Rest,
            (TaskState::Starting, _) if spec.name == WEB && image.ends_with("NeverReady") => Step::Rest,
            (TaskState::Starting, _) => {
                let monitor = skep_plan::monitor_time(view, task);
                self.monitored.extend(monitor.map(|time| (task.id, time)));
                let reported = if self.plant == Some(Plant::ProofWithoutRunningTime) { u64::MAX } else { 0 };
                Step::Report(TaskState::Running, monitor.map(|_| reported))
            }
            (TaskState::Running, _) => match (end, self.monitored.get(&task.id)) {
                (Some(state), _) => after(RUN_TIME, Step::Report(state, monitored_ms)),
                (None, Some(time)) if monitored_ms == Some(0) => {
                    after(*time, Step::Report(TaskState::Running, Some(time.as_millis() as u64)))
                }
                _ => Step::Rest,
            },
            _ => Step::Report(TaskState::Starting, None),
        }
    }

    /// Returns whether there was anything to write.
    fn write(&self, changes: Vec<Change>) -> bool {
        if changes.is_empty() {
            return false;
        }
        self.store.apply(self.view().version() + 1, self.now, Transaction { changes }).unwrap();
        true
    }
}
