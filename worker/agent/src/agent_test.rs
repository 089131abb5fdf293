//! Tests of the agent with a fake executor and a scripted manager.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt;
use skep_executor::fake::{FakeContainer, FakeExecutor};
use skep_macros::boxed_async;
use skep_model::{
    Checkup, Content, NodeId, NodeReport, ServiceId, ServiceSpec, SessionId, SwarmView, TaskAssignment,
    TaskId, TaskReport, TaskState, Timestamp, TunnelKey,
};
use skep_runtime::{Env, Latest, Shutdown, Task};
use skep_wire::{Session, SessionUpdate};

use crate::{
    Agent, AgentOptions, Greeting, Manager, Managers, MemoryStorage, SessionError, StorageError, TaskStorage,
    Updates,
};

/// A manager that sends scripted updates and records the reports.
pub(crate) struct Script {
    /// What sessions, heartbeats and reports fail with.
    pub(crate) error: Latest<Option<SessionError>>,
    updates: Latest<Vec<SessionUpdate>>,
    pub(crate) reports: Latest<Vec<TaskReport>>,
    diagnoses: Latest<Vec<(u64, NodeReport)>>,
    /// The tunnel key with which each session was opened.
    keys: Latest<Vec<Option<TunnelKey>>>,
    /// The running tasks that each greeting has named.
    running_tasks: Latest<Vec<Vec<TaskId>>>,
    /// Number of reports to refuse before one is accepted.
    failing_reports: Mutex<u32>,
    /// Number of greetings that find the leader busy.
    busy: Latest<usize>,
    /// Number of connections.
    picked: Latest<usize>,
    /// Number of notices of a restart.
    pub(crate) notices: Latest<usize>,
}

#[boxed_async]
impl Manager for Script {
    async fn session(&self, greeting: Greeting) -> Result<Updates, SessionError> {
        self.error.get().map_or(Ok(()), Err)?;
        self.running_tasks.update(|all| all.push(greeting.running_tasks));
        self.keys.update(|keys| keys.push(greeting.description.tunnel_key));
        if self.keys.get().len() <= self.busy.get() {
            return Err(SessionError::Busy);
        }
        let updates = self.updates.clone();
        let stream = futures::stream::unfold(0, move |sent| {
            let updates = updates.clone();
            async move {
                let all = updates.wait_for(|all| all.len() > sent).await;
                Some((Ok(all[sent].clone()), sent + 1))
            }
        });
        Ok(stream.boxed())
    }

    async fn heartbeat(&self, _: SessionId, _: u64) -> Result<Duration, SessionError> {
        self.error.get().map_or(Ok(Duration::from_secs(1)), Err)
    }

    async fn restarting(&self, _: u64) -> Result<(), SessionError> {
        self.notices.update(|count| *count += 1);
        Ok(())
    }

    async fn report(&self, _: SessionId, _: u64, reports: &[TaskReport]) -> Result<(), SessionError> {
        self.error.get().map_or(Ok(()), Err)?;
        {
            let mut failing = self.failing_reports.lock().unwrap();
            if *failing > 0 {
                *failing -= 1;
                return Err(SessionError::Unreachable("scripted".into()));
            }
        }
        self.reports.update(|all| all.extend(reports.iter().cloned()));
        Ok(())
    }

    async fn diagnose(&self, _: SessionId, checkup: u64, report: &NodeReport) -> Result<(), SessionError> {
        self.diagnoses.update(|all| all.push((checkup, report.clone())));
        // The session must outlive a failure of this call.
        Err(SessionError::Unreachable("scripted".into()))
    }
}

#[boxed_async]
impl Managers for Arc<Script> {
    async fn pick(&self) -> Result<Arc<dyn Manager>, SessionError> {
        self.picked.update(|count| *count += 1);
        Ok(Arc::clone(self) as Arc<dyn Manager>)
    }
}

pub(crate) struct Bench {
    pub(crate) script: Arc<Script>,
    pub(crate) executor: FakeExecutor,
    storage: Arc<MemoryStorage>,
    shutdown: Shutdown,
}

impl Bench {
    pub(crate) fn new() -> Self {
        let script = Script {
            error: Latest::new(None),
            updates: Latest::new(Vec::new()),
            reports: Latest::new(Vec::new()),
            diagnoses: Latest::new(Vec::new()),
            keys: Latest::new(Vec::new()),
            running_tasks: Latest::new(Vec::new()),
            failing_reports: Mutex::default(),
            busy: Latest::new(0),
            picked: Latest::new(0),
            notices: Latest::new(0),
        };
        Self {
            script: Arc::new(script),
            executor: FakeExecutor::default(),
            storage: Arc::new(MemoryStorage::default()),
            shutdown: Shutdown::new(),
        }
    }

    pub(crate) fn agent(&self, swarm: Latest<Option<SwarmView>>) -> Agent {
        Agent::new(AgentOptions {
            volumes: None,
            env: Env::real(),
            executor: Arc::new(self.executor.clone()),
            storage: Arc::clone(&self.storage) as _,
            managers: Arc::new(Arc::clone(&self.script)),
            swarm,
        })
    }

    pub(crate) fn start(&self) -> Task<Result<(), StorageError>> {
        Env::real().spawn("agent", self.agent(Latest::new(None)).run(self.shutdown.clone()))
    }

    pub(crate) fn send(&self, complete: bool, assign: Vec<TaskAssignment>, forget: Vec<TaskId>) {
        let session = Session { id: SessionId::new(1), heartbeat_period: Duration::from_secs(1) };
        let update = SessionUpdate {
            session,
            complete,
            assign,
            forget,
            endpoints: None,
            swarm: None,
            checkup: None,
            contents: Vec::new(),
            contents_gone: Vec::new(),
            calls: Vec::new(),
            backends: Vec::new(),
        };
        self.script.updates.update(|all| all.push(update));
    }

    fn send_checkup(&self, id: u64) {
        let session = Session { id: SessionId::new(1), heartbeat_period: Duration::from_secs(1) };
        let checkup = Some(Checkup { id, ..Checkup::default() });
        let (assign, forget) = (Vec::new(), Vec::new());
        let update = SessionUpdate {
            session,
            complete: false,
            assign,
            forget,
            endpoints: None,
            swarm: None,
            checkup,
            contents: Vec::new(),
            contents_gone: Vec::new(),
            calls: Vec::new(),
            backends: Vec::new(),
        };
        self.script.updates.update(|all| all.push(update));
    }

    pub(crate) async fn reported(&self, task: TaskId, state: TaskState) -> TaskReport {
        let fits = |report: &&TaskReport| report.task == task && report.status.state == state;
        let wait = self.script.reports.wait_for(|all| all.iter().any(|report| fits(&report)));
        let all = tokio::time::timeout(Duration::from_secs(20), wait).await.expect("the report comes");
        all.iter().find(fits).cloned().unwrap()
    }
}

pub(crate) fn assignment(id: u128, desired: TaskState) -> TaskAssignment {
    let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
    spec.task.container.image = "web:1".into();
    TaskAssignment {
        id: TaskId::new(id),
        service: ServiceId::new(1),
        slot: 1,
        node: NodeId::new(1),
        desired,
        spec: Arc::new(spec),
        networks: Vec::new(),
        egress: true,
        network_of: None,
        data: Default::default(),
        expected_ports: Default::default(),
        waits_for_health: false,
        has_no_fallback: false,
        monitor: None,
        generic: Vec::new(),
        registry_login: Content::default(),
        quota: None,
    }
}

#[tokio::test]
async fn a_busy_leader_is_asked_again_over_the_same_connection() {
    let bench = Bench::new();
    bench.script.busy.set(3);
    let _agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(7), TaskState::Running).await;
    assert_eq!((bench.script.keys.get().len(), bench.script.picked.get()), (4, 1));
}

#[tokio::test]
async fn managers_that_were_restored_hear_again_that_a_task_has_ended() {
    let (bench, task) = (Bench::new(), TaskId::new(7));
    let _agent = bench.start();
    for state in [TaskState::Running, TaskState::Shutdown] {
        bench.send(true, vec![assignment(7, state)], vec![]);
        bench.reported(task, state).await;
    }
    bench.script.reports.set(Vec::new());
    bench.send(true, vec![assignment(7, TaskState::Running)], vec![]);
    bench.reported(task, TaskState::Shutdown).await;
}

#[tokio::test]
async fn managers_hear_of_a_new_key_in_another_session() {
    let bench = Bench::new();
    let agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(7), TaskState::Running).await;
    let key = TunnelKey([3; 32]);
    bench.executor.change_key(key);
    let reported = bench.script.keys.wait_for(|keys| keys.len() > 1);
    let reported =
        tokio::time::timeout(Duration::from_secs(20), reported).await.expect("another session is opened");
    assert_eq!(reported, [None, Some(key)]);
    assert_eq!(bench.script.picked.get(), 1, "it stays with its manager");
    assert_eq!(bench.executor.containers().len(), 1, "what runs goes on");
    bench.shutdown.cancel();
    agent.join().await.unwrap().unwrap();
}

#[tokio::test]
async fn a_greeting_names_the_tasks_that_an_earlier_session_has_left_running() {
    let (bench, task) = (Bench::new(), TaskId::new(7));
    let agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running), assignment(8, TaskState::Ready)], vec![]);
    bench.reported(task, TaskState::Running).await;
    bench.executor.change_key(TunnelKey([3; 32]));
    let greetings = bench.script.running_tasks.wait_for(|all| all.len() == 2).await;
    assert_eq!(greetings, [vec![], vec![task]]);

    bench.shutdown.cancel();
    agent.join().await.unwrap().unwrap();
    let bench = Bench { shutdown: Shutdown::new(), ..bench };
    let agent = bench.start();
    let greetings = bench.script.running_tasks.wait_for(|all| all.len() == 3).await;
    assert_eq!(greetings[2], [task], "only the daemon has restarted");

    bench.shutdown.cancel();
    agent.join().await.unwrap().unwrap();
    bench.executor.end(task, 137);
    let bench = Bench { shutdown: Shutdown::new(), ..bench };
    let _agent = bench.start();
    let greetings = bench.script.running_tasks.wait_for(|all| all.len() == 4).await;
    assert_eq!(greetings[3], [], "the host has rebooted");
}

#[tokio::test]
async fn a_task_runs_fails_and_is_removed() {
    let bench = Bench::new();
    let agent = bench.start();
    let id = TaskId::new(7);
    bench.send(true, vec![assignment(7, TaskState::Running)], vec![]);
    bench.reported(id, TaskState::Running).await;
    bench.executor.end(id, 3);
    let failed = bench.reported(id, TaskState::Failed).await;
    assert_eq!(&*failed.status.error_text(), "task: non-zero exit (3)");
    bench.send(false, vec![], vec![id]);
    while !bench.executor.containers().is_empty() {
        tokio::task::yield_now().await;
    }
    bench.shutdown.cancel();
    agent.join().await.unwrap().unwrap();
}

#[tokio::test]
async fn a_full_disk_keeps_no_task_from_being_stopped_and_takes_no_new_one() {
    let bench = Bench::new();
    let _agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running), assignment(8, TaskState::Running)], vec![]);
    for id in [7, 8] {
        bench.reported(TaskId::new(id), TaskState::Running).await;
    }
    bench.storage.set_full(true);
    let changed = vec![assignment(7, TaskState::Shutdown), assignment(9, TaskState::Running)];
    bench.send(false, changed, vec![TaskId::new(8)]);
    bench.reported(TaskId::new(7), TaskState::Shutdown).await;
    let refused = bench.reported(TaskId::new(9), TaskState::Rejected).await;
    assert!(refused.status.error_text().contains("the disk is full"), "{:?}", refused.status);
    while bench.executor.containers().contains_key(&TaskId::new(8)) {
        tokio::task::yield_now().await;
    }
    bench.storage.set_full(false);
    bench.send(false, vec![assignment(10, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(10), TaskState::Running).await;
    let kept = bench.storage.load().await.unwrap().tasks;
    let kept: Vec<_> = kept.iter().map(|(task, _)| (task.id, task.desired)).collect();
    let wanted = [(7, TaskState::Shutdown), (9, TaskState::Running), (10, TaskState::Running)];
    assert_eq!(
        kept,
        wanted.map(|(id, desired)| (TaskId::new(id), desired)),
        "nothing is lost of what came meanwhile"
    );
}

#[tokio::test]
async fn the_last_lines_of_a_failed_task_come_along_however_it_failed() {
    let bench = Bench::new();
    let _agent = bench.start();
    let ids = [7, 8, 9];
    bench.send(true, ids.map(|id| assignment(id, TaskState::Running)).to_vec(), vec![]);
    for id in ids {
        bench.reported(TaskId::new(id), TaskState::Running).await;
        bench.executor.write(TaskId::new(id), &["one", "two"]);
    }
    bench.executor.end(TaskId::new(7), 1);
    bench.executor.sicken(TaskId::new(8), "no");
    bench.executor.end(TaskId::new(9), 0);
    let ended = bench.reported(TaskId::new(7), TaskState::Failed).await;
    let sick = bench.reported(TaskId::new(8), TaskState::Failed).await;
    let done = bench.reported(TaskId::new(9), TaskState::Complete).await;
    let tail = |report: &TaskReport| report.status.container.as_ref().unwrap().log_tail.clone();
    assert_eq!(
        (tail(&ended), tail(&sick)),
        (vec!["one".into(), "two".into()], vec!["one".into(), "two".into()])
    );
    assert_eq!(tail(&done), Vec::<String>::new());
    assert_eq!(&*sick.status.error_text(), "task: non-zero exit (137): dockerexec: unhealthy container: no");
    assert_eq!(sick.status.container.unwrap().exit_code, Some(137));
}

#[tokio::test]
async fn reports_are_sent_again_until_they_are_taken() {
    let bench = Bench::new();
    *bench.script.failing_reports.lock().unwrap() = 3;
    let _agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(7), TaskState::Running).await;
}

#[tokio::test]
async fn a_ready_task_waits_for_its_start_and_a_missing_image_rejects() {
    let bench = Bench::new();
    let _agent = bench.start();
    let id = TaskId::new(7);
    bench.send(true, vec![assignment(7, TaskState::Ready)], vec![]);
    bench.reported(id, TaskState::Ready).await;
    assert_eq!(bench.executor.containers().get(&id), Some(&FakeContainer::Prepared));
    bench.executor.lose_image("web:1");
    bench.send(false, vec![assignment(7, TaskState::Running), assignment(8, TaskState::Running)], vec![]);
    bench.reported(id, TaskState::Running).await;
    let rejected = bench.reported(TaskId::new(8), TaskState::Rejected).await;
    assert_eq!(&*rejected.status.error_text(), "No such image: web:1");
}

#[tokio::test]
async fn a_restarted_agent_goes_on_and_never_starts_an_ended_task_again() {
    let bench = Bench::new();
    let agent = bench.start();
    bench.send(true, vec![assignment(7, TaskState::Running), assignment(8, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(7), TaskState::Running).await;
    bench.reported(TaskId::new(8), TaskState::Running).await;
    bench.executor.end(TaskId::new(8), 1);
    bench.reported(TaskId::new(8), TaskState::Failed).await;
    drop(agent);
    // This time no manager sends anything.
    bench.script.updates.set(Vec::new());
    bench.script.reports.set(Vec::new());
    let _agent = bench.start();
    bench.executor.end(TaskId::new(7), 0);
    let session = bench.executor.containers();
    assert_eq!(session.get(&TaskId::new(8)), Some(&FakeContainer::Ended(1)));
    bench.send(true, vec![assignment(7, TaskState::Running), assignment(8, TaskState::Running)], vec![]);
    bench.reported(TaskId::new(7), TaskState::Complete).await;
    bench.reported(TaskId::new(8), TaskState::Failed).await;
}

#[tokio::test]
async fn what_managers_ask_is_answered_each_time_and_survives_that_they_do_not_listen() {
    let bench = Bench::new();
    let running = bench.start();
    for id in [7, 8] {
        bench.send_checkup(id);
        let answered = bench.script.diagnoses.wait_for(|all| all.iter().any(|(checkup, _)| *checkup == id));
        let all = tokio::time::timeout(Duration::from_secs(20), answered).await.expect("an answer comes");
        assert!(all.last().unwrap().1.clock > Timestamp::default(), "it says what its clock shows");
    }
    bench.shutdown.cancel();
    running.join().await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn only_a_task_that_is_still_running_is_reported_to_have_lasted() {
    let bench = Bench::new();
    let _agent = bench.start();
    let monitor = Some(Duration::from_secs(5));
    let [lasting, crashing, unasked] = [7, 8, 9].map(|id| assignment(id, TaskState::Running));
    let ids = [lasting.id, crashing.id, unasked.id];
    let tasks = vec![TaskAssignment { monitor, ..lasting }, TaskAssignment { monitor, ..crashing }, unasked];
    bench.send(true, tasks, vec![]);
    let reported = |id| {
        let last = bench.script.reports.get().into_iter().rfind(|report| report.task == id)?;
        last.status.container?.monitored_ms
    };
    tokio::time::sleep(Duration::from_secs(4)).await;
    assert_eq!(ids.map(reported), [Some(0), Some(0), None]);
    bench.executor.end(ids[1], 1);
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(ids.map(reported), [Some(5_000), Some(0), None]);

    bench.script.reports.set(Vec::new());
    bench.executor.change_key(TunnelKey([3; 32]));
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(reported(ids[0]), Some(5_000), "the next session hears it again");
}

#[tokio::test(start_paused = true)]
async fn a_start_first_task_may_take_over_before_its_monitor_time_ends() {
    let bench = Bench::new();
    let _agent = bench.start();
    let monitor = Duration::from_secs(60);
    let mut task = TaskAssignment { monitor: Some(monitor), ..assignment(7, TaskState::Running) };
    let order = skep_model::UpdateOrder::StartFirst;
    Arc::make_mut(&mut task.spec).update =
        Some(skep_model::UpdateConfig { order, monitor, ..Default::default() });
    bench.send(true, vec![task], vec![]);
    for (seconds, wanted) in [(4, (false, Some(0))), (2, (true, Some(0))), (55, (true, Some(60_000)))] {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        let container = bench.script.reports.get().pop().unwrap().status.container.unwrap();
        assert_eq!((container.may_take_over, container.monitored_ms), wanted);
    }
}
