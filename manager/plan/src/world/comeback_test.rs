//! Tests that an application returns by itself after an outage, with its redundancy.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Availability, COMPOSE_LABEL, Change, ContainerStatus, Dependency, DependencyCondition, NodeId,
    NodeMessage, NodeState, Object, RestartCondition, STACK_LABEL, ServiceId, ServiceSpec, Task, TaskError,
    TaskMessage, TaskState, TaskStatus,
};

use super::fixture::{World, spec};
use super::volumes_test::db;
use crate::{Crowding, gave_up, is_on_standby};

const DB: u128 = 70;
const WEB: u128 = 77;

fn of_project(mut spec: ServiceSpec) -> ServiceSpec {
    spec.labels.insert(COMPOSE_LABEL.into(), "true".into());
    spec.labels.insert(STACK_LABEL.into(), "shop".into());
    spec.task.restart.delay = Duration::ZERO;
    spec
}

impl World {
    /// A site with two attempts, which has been running beside its database for a while.
    fn with_shop() -> Self {
        let mut world = Self::new(1);
        world.deploy_as(DB, of_project(ServiceSpec { name: "db".into(), ..spec(1) }));
        let mut web = of_project(spec(1));
        web.depends_on = vec![Dependency {
            service: "db".into(),
            condition: DependencyCondition::Healthy,
            required: true,
        }];
        (web.task.restart.condition, web.task.restart.attempts_max) = (RestartCondition::OnFailure, 2);
        world.run_for_a_while(web);
        world
    }

    fn run_for_a_while(&mut self, spec: ServiceSpec) {
        self.deploy(spec);
        self.finish();
        self.pass(600);
    }

    fn pass(&mut self, seconds: u64) {
        self.wait(Duration::from_secs(seconds));
    }

    fn task_of(&self, service: u128) -> Arc<Task> {
        self.view().wanted_tasks(ServiceId::new(service)).next().unwrap().clone()
    }

    fn set_status(&mut self, service: u128, status: TaskStatus) {
        let task = self.task_of(service);
        assert!(task.is_assigned(), "{task:?}");
        self.write(vec![Change::Update(
            Task { status: TaskStatus { at: self.now, ..status }, ..Task::clone(&task) }.into(),
        )]);
        self.settle();
    }

    fn becomes(&mut self, service: u128, state: TaskState) {
        self.set_status(service, TaskStatus { state, ..TaskStatus::default() });
    }

    fn loses_power(&mut self, service: u128) {
        let container =
            Some(Box::new(ContainerStatus { killed_with_host: true, ..ContainerStatus::default() }));
        self.set_status(service, TaskStatus { state: TaskState::Failed, container, ..TaskStatus::default() });
    }

    /// For how many seconds the site's task is left running if it never gets healthy; none if that is over an hour.
    fn patience(&mut self) -> Option<u64> {
        let (task, message) = (self.task_of(WEB), TaskMessage::NeverHealthy { output: Default::default() });
        self.set_status(WEB, TaskStatus { state: TaskState::Starting, message, ..TaskStatus::default() });
        let waited = (30..=3600).step_by(30).find(|_| {
            self.pass(30);
            self.task_of(WEB).id != task.id
        })?;
        self.report(TaskState::Shutdown, |other| other.id == task.id);
        Some(waited)
    }

    pub(super) fn falls_silent(&mut self, node: u128) {
        self.change_node(node, |node| {
            (node.status.state, node.status.message) = (NodeState::Down, NodeMessage::Silent)
        });
    }

    /// Both replicas are on the first of two nodes, and the second has just returned.
    fn after_outage(spec: ServiceSpec) -> Self {
        let mut world = Self::new(2);
        world.run_for_a_while(spec);
        world.set_state(2, NodeState::Down);
        world.work();
        world.set_state(2, NodeState::Ready);
        world
    }

    fn is_crowded(&self) -> bool {
        self.homes() == [1, 1]
    }
}

#[test]
fn after_a_power_cut_a_task_waits_for_its_dependency_whichever_is_reported_first() {
    for order in [[DB, WEB], [WEB, DB]] {
        let mut world = World::with_shop();
        order.into_iter().for_each(|service| world.loses_power(service));
        world.becomes(DB, TaskState::Starting);
        world.pass(100);
        assert!(world.waits_for("service db to be healthy"));
        world.becomes(DB, TaskState::Running);
        assert!(world.task_of(WEB).is_assigned());
    }
}

#[test]
fn after_a_long_shutdown_it_waits_too_but_not_for_ever() {
    let mut world = World::with_shop();
    world.set_state(1, NodeState::Down);
    world.work();
    world.pass(3600);
    world.set_state(1, NodeState::Ready);
    world.pass(100);
    // Other nodes that come and go do not prolong the wait.
    world.write(vec![Change::Create(crate::placement::scheduler::fixture::node(2).into())]);
    [NodeState::Down, NodeState::Ready].into_iter().for_each(|state| world.set_state(2, state));
    world.pass(19);
    assert!(world.task_of(DB).is_assigned() && world.waits_for("service db to be healthy"));
    world.pass(1);
    assert!(world.task_of(WEB).is_assigned());
}

#[test]
fn a_failure_costs_an_attempt_only_while_the_dependency_is_up() {
    let mut world = World::with_shop();
    world.becomes(DB, TaskState::Failed);
    for _ in 0..5 {
        world.becomes(WEB, TaskState::Failed);
        world.pass(120);
    }
    world.work();
    world.pass(60);
    for is_last in [false, false, true] {
        world.becomes(WEB, TaskState::Failed);
        assert_eq!(gave_up(&world.view(), &world.task_of(WEB)), is_last);
    }
    // Managers hear of the outage only now.
    world.pass(6);
    world.becomes(DB, TaskState::Failed);
    world.work();
    assert_eq!(world.running(), 2);
}

#[test]
fn a_dependency_on_a_broken_disk_counts_as_down() {
    let mut world = World::with_shop();
    world.pass(60);
    for _ in 0..3 {
        world.work();
        world.becomes(WEB, TaskState::Failed);
        world.pass(60);
    }
    assert!(gave_up(&world.view(), &world.task_of(WEB)));
    world.change_node(1, |node| node.description.disk_fault = "stalled".into());
    assert!(!gave_up(&world.view(), &world.task_of(WEB)));
}

#[test]
fn a_proven_release_that_stays_unhealthy_is_tried_again_with_growing_pauses() {
    for (spec, seconds) in [(spec(1), [30, 60, 120, 120]), (db("data", 1), [120, 240, 480, 960])] {
        let mut world = World::new(1);
        world.run_for_a_while(of_project(spec));
        world.becomes(WEB, TaskState::Failed);
        assert_eq!(seconds.map(|_| world.patience()), seconds.map(Some));
    }
}

#[test]
fn a_first_release_is_left_running_and_so_is_a_task_whose_dependency_is_down() {
    let mut world = World::new(1);
    world.deploy(of_project(spec(1)));
    assert_eq!(world.patience(), None);

    let mut world = World::with_shop();
    [DB, WEB].into_iter().for_each(|service| world.becomes(service, TaskState::Failed));
    world.pass(120);
    let stuck = world.task_of(WEB).id;
    assert_eq!(world.patience(), None);
    world.becomes(DB, TaskState::Running);
    assert_eq!(world.task_of(WEB).id, stuck);
    world.pass(10);
    assert_ne!(world.task_of(WEB).id, stuck);
}

#[test]
fn a_task_on_a_silent_node_is_on_standby_until_it_is_replaced_or_given_up() {
    let on_standby = |world: &World| world.count(|task| is_on_standby(&world.view(), task));
    let mut world = World::with_data();
    world.falls_silent(3);
    world.pass(600);
    assert_eq!(on_standby(&world), 1);
    world.change_node(3, |node| node.spec.availability = Availability::Drain);
    assert_eq!(on_standby(&world), 0);

    let mut world = World::new(2);
    world.run_for_a_while(spec(1));
    world.falls_silent(1);
    assert_eq!(on_standby(&world), 1);
    world.becomes(WEB, TaskState::Running);
    assert_eq!(on_standby(&world), 0);
}

#[test]
fn replicas_of_a_project_spread_again_once_the_other_node_is_steady() {
    let mut world = World::after_outage(of_project(spec(2)));
    for _ in 0..5 {
        world.pass(59);
        assert!(world.is_crowded());
        [NodeState::Down, NodeState::Ready].into_iter().for_each(|state| world.set_state(2, state));
    }
    world.pass(60);
    world.work();
    assert!(!world.is_crowded() && world.running() == 2);
}

#[test]
fn a_move_that_fails_is_repeated_ever_less_often() {
    let mut world = World::after_outage(of_project(spec(2)));
    world.prepares = false;
    let mut attempts = Vec::new();
    for minute in 1..=30 {
        world.pass(60);
        if !world.is_crowded() {
            attempts.push(minute);
            world.report(TaskState::Rejected, |task| task.status.state == TaskState::Assigned);
        }
        assert!(world.is_crowded() && world.running() == 2);
    }
    assert_eq!(attempts, [1, 2, 4, 8, 16, 26]);
}

#[test]
fn other_replicas_stay_and_need_the_operator() {
    let mut world = World::after_outage(spec(2));
    for needs_operator in [false, true] {
        world.pass(450);
        let (view, service) = (world.view(), world.service());
        assert_eq!(
            Crowding::of(&view, &service).unwrap().needs_operator(&view, &service, world.now),
            needs_operator
        );
    }
}

#[test]
fn a_new_node_moves_nothing() {
    let mut world = World::new(1);
    world.run_for_a_while(of_project(spec(2)));
    world.write(vec![Change::Create(crate::placement::scheduler::fixture::node(2).into())]);
    world.pass(3600);
    assert!(world.is_crowded());
}

#[test]
fn an_import_into_an_emptied_volume_is_never_interrupted() {
    let mut world = World::new(1);
    world.run_for_a_while(of_project(db("data", 1)));
    world.becomes(WEB, TaskState::Failed);
    let (importing, message) =
        (world.task_of(WEB).id, TaskMessage::NeverHealthy { output: Default::default() });
    let container = Some(Box::new(ContainerStatus { fills_new_data: true, ..ContainerStatus::default() }));
    world.set_status(
        WEB,
        TaskStatus { state: TaskState::Starting, message, container, ..TaskStatus::default() },
    );
    world.pass(3600);
    assert_eq!(world.task_of(WEB).id, importing);
}

#[test]
fn a_dependency_that_was_stopped_holds_back_no_attempt() {
    let mut world = World::with_shop();
    world.deploy_as(DB, of_project(ServiceSpec { name: "db".into(), ..spec(0) }));
    world.work();
    world.becomes(WEB, TaskState::Failed);
    assert_eq!(world.patience(), Some(30));
}

#[test]
fn a_plan_that_gives_up_the_tasks_of_a_silent_node_is_refused_if_that_has_returned() {
    for has_returned in [false, true] {
        let mut world = World::with_shop();
        let set_status = |world: &mut World, state, message| {
            let mut node = skep_model::Node::clone(world.view().node(NodeId::new(1)).unwrap());
            (node.status.state, node.status.message) = (state, message);
            world.write(vec![Change::Update(node.into())]);
        };
        set_status(&mut world, NodeState::Down, NodeMessage::Silent);
        let (plan, _) = crate::plan_once(&world.view(), world.now);
        if has_returned {
            set_status(&mut world, NodeState::Ready, NodeMessage::None);
        }
        let is_written = world.store.apply(world.view().version() + 1, world.now, plan).is_ok();
        let is_kept = world.view().node_wanted(NodeId::new(1)).next().is_some();
        assert_eq!((is_written, is_kept), (!has_returned, has_returned));
    }
}

#[test]
fn a_node_that_returns_keeps_a_server_whose_successor_is_not_ready() {
    let mut world = World::with_shop();
    world.write(vec![Change::Create(crate::placement::scheduler::fixture::node(2).into())]);
    let server = world.task_of(DB).id;
    world.falls_silent(1);
    let kept = |world: &World, running: &[skep_model::TaskId]| {
        let view = world.view();
        let changes = crate::readopt_tasks(&view, view.node(NodeId::new(1)).unwrap(), running, world.now);
        changes.iter().any(|change| {
            matches!(change, Change::Update(Object::Task(task)) if task.service == ServiceId::new(DB) && task.is_wanted())
        })
    };
    world.becomes(DB, TaskState::Starting);
    assert!(kept(&world, &[server]));
    assert!(!kept(&world, &[]), "its host has lost power");
    world.becomes(DB, TaskState::Running);
    assert!(!kept(&world, &[server]));
}

#[test]
fn a_crash_loop_keeps_its_first_failure_when_the_task_is_gone() {
    let mut world = World::new(1);
    world.run_for_a_while(of_project(spec(1)));
    for code in 1..=9 {
        let error = Some(TaskError::NonZeroExit { code }.into());
        world.set_status(WEB, TaskStatus { state: TaskState::Failed, error, ..TaskStatus::default() });
        world.pass(1);
    }
    let cause = crate::status::health::findings(&world.view(), &world.service(), world.now).remove(0).cause;
    let [first, last] = [1, 9].map(|code| TaskError::NonZeroExit { code }.brief());
    assert_eq!(cause, format!("first {first}; lately {last}"));
}

#[test]
fn a_scheduled_run_waits_for_a_database_whose_node_has_just_returned() {
    let mut world = World::with_shop();
    let mut report = ServiceSpec::clone(&world.view().service_named("web").unwrap().spec);
    report.name = "report".into();
    report.mode = skep_model::ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    report.schedule = Some(Box::new(skep_model::Schedule { cron: "@hourly".into(), ..Default::default() }));
    let id = world.deploy_as(78, report);
    world.pass(3600);
    assert!(!world.task_of(78).is_assigned(), "it is late, so the leader is new");
    world.pass(3);
    world.work();
    world.report(TaskState::Complete, |task| task.service == id);
    world.set_state(1, NodeState::Unknown);
    world.pass(3600);
    world.set_state(1, NodeState::Ready);
    assert!(!world.task_of(78).is_assigned() && world.waits_for("service db to be healthy"));
    world.pass(3);
    assert!(world.task_of(78).is_assigned());
}
