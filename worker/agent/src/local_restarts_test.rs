//! Tests of restarts while no manager answers.

use std::sync::Arc;
use std::time::Duration;

use skep_executor::fake::FakeContainer;
use skep_model::{RestartCondition, ServiceSpec, TaskAssignment, TaskId, TaskState, VolumePolicy, deadlines};
use tokio::time::sleep;

use crate::SessionError;
use crate::agent_test::{Bench, assignment};

const TASK: TaskId = TaskId::new(7);

fn task(change: impl FnOnce(&mut ServiceSpec)) -> TaskAssignment {
    let mut task = assignment(7, TaskState::Running);
    change(Arc::make_mut(&mut task.spec));
    task
}

/// How often the task is restarted, of so many ends with this exit code while managers give this error.
async fn restarts(task: TaskAssignment, error: SessionError, (ends, exit_code): (usize, i32)) -> usize {
    let bench = Bench::new();
    let _agent = bench.start();
    bench.send(true, vec![task], vec![]);
    bench.reported(TASK, TaskState::Running).await;
    bench.script.error.set(Some(error));
    for count in 0..ends {
        bench.executor.end(TASK, exit_code);
        sleep(2 * deadlines::LOCAL_RESTART).await;
        if bench.executor.container(TASK) != Some(FakeContainer::Running) {
            return count;
        }
    }
    ends
}

fn silence() -> SessionError {
    SessionError::Unreachable("scripted".into())
}

#[tokio::test(start_paused = true)]
async fn a_node_follows_the_restart_policy() {
    let with = |condition| task(|spec| spec.task.restart.condition = condition);
    for (condition, exit_code, wanted) in [
        (RestartCondition::Any, 0, 3),
        (RestartCondition::OnFailure, 1, 3),
        (RestartCondition::OnFailure, 0, 0),
        (RestartCondition::None, 1, 0),
    ] {
        assert_eq!(restarts(with(condition), silence(), (3, exit_code)).await, wanted, "{condition:?}");
    }
    assert_eq!(restarts(task(|spec| spec.task.restart.attempts_max = 2), silence(), (3, 1)).await, 2);
    let slow = task(|spec| spec.task.restart.delay = Duration::from_secs(60));
    assert_eq!(restarts(slow, silence(), (1, 1)).await, 0);
}

#[tokio::test(start_paused = true)]
async fn nothing_is_restarted_that_could_run_twice() {
    assert_eq!(restarts(assignment(7, TaskState::Complete), silence(), (1, 1)).await, 0, "a job");
    for (copies, auto_failover) in [(0, true), (1, false)] {
        let policy = VolumePolicy { copies, auto_failover, ..VolumePolicy::default() };
        assert_eq!(restarts(task(|spec| spec.volume_policies = vec![policy]), silence(), (1, 1)).await, 0);
    }
    assert_eq!(restarts(task(|_| {}), SessionError::Refused("a clone".into()), (1, 1)).await, 0);
}

#[tokio::test(start_paused = true)]
async fn managers_hear_of_an_end_only_if_it_stays_one() {
    let bench = Bench::new();
    let _agent = bench.start();
    bench.send(true, vec![task(|_| {})], vec![]);
    bench.reported(TASK, TaskState::Running).await;
    for is_back_in_time in [false, true] {
        bench.script.error.set(Some(silence()));
        bench.executor.end(TASK, 1);
        sleep(deadlines::LOCAL_RESTART.mul_f64(if is_back_in_time { 0.5 } else { 1.5 })).await;
        bench.script.error.set(None);
        sleep(2 * deadlines::LOCAL_RESTART).await;
        let has_ended = bench.script.reports.get().iter().any(|report| report.status.state.is_ended());
        let runs = bench.executor.container(TASK) == Some(FakeContainer::Running);
        assert_eq!((has_ended, runs), (is_back_in_time, !is_back_in_time));
    }
}
