//! Decides whether a node restarts a task by itself while no manager answers.
//!
//! Such a task keeps its id, address and volumes, and managers never hear that it had ended. To them it has run all the
//! time, so they guard its data as they do for any task on a node that is cut off.

use std::time::Duration;

use skep_model::{RestartCondition, TaskAssignment, TaskState, TaskStatus};

/// The shortest delay, so that a program that fails at once does not keep the node busy.
const DELAY_MIN: Duration = Duration::from_secs(1);
/// A policy that allows more attempts than this counts as unlimited.
const ATTEMPTS_REMEMBERED: usize = 1000;

/// The restarts of one task by this agent.
#[derive(Debug, Default)]
pub(crate) struct LocalRestarts {
    pub(crate) count: u32,
    /// The uptimes of the last restarts that count towards the policy's maximum.
    attempts: Vec<Duration>,
    /// Whether this agent has seen the task's process alive.
    pub(crate) has_seen_process: bool,
}

impl LocalRestarts {
    /// The delay before the task is restarted after this end; none if that is left to managers.
    pub(crate) fn delay(
        &self,
        task: &TaskAssignment,
        end: &TaskStatus,
        uptime: Duration,
    ) -> Option<Duration> {
        let policy = task.spec.task.restart;
        let is_wanted = matches!(
            (end.state, policy.condition),
            (TaskState::Failed, RestartCondition::Any | RestartCondition::OnFailure)
                | (TaskState::Complete, RestartCondition::Any)
        );
        // Jobs, steps and one-off commands are desired to complete.
        if !is_wanted || task.desired != TaskState::Running || self.may_have_failed_over(task) {
            return None;
        }
        if was_killed_with_host(end) {
            return Some(Duration::ZERO);
        }
        let delay = policy.delay.max(DELAY_MIN);
        // As with managers, the delays do not use the window up.
        let delays = delay.saturating_mul(u32::try_from(policy.attempts_max).unwrap_or(u32::MAX));
        let is_in_window = |at: &&Duration| {
            policy.window.is_zero() || uptime.saturating_sub(**at) < policy.window.saturating_add(delays)
        };
        let attempts = self.attempts.iter().filter(is_in_window).count() as u64;
        (policy.attempts_max == 0 || attempts < policy.attempts_max).then_some(delay)
    }

    /// Counts a restart. One after a shutdown of the host uses up none of the policy's attempts.
    pub(crate) fn note(&mut self, end: &TaskStatus, uptime: Duration) {
        self.count = self.count.saturating_add(1);
        if !was_killed_with_host(end) {
            self.attempts.push(uptime);
        }
        self.attempts.drain(..self.attempts.len().saturating_sub(ATTEMPTS_REMEMBERED));
    }

    /// Whether another node may write the task's data by now. Operators switch a host off before they fail its
    /// volumes over, so a process that this agent has seen alive was not failed over by hand.
    fn may_have_failed_over(&self, task: &TaskAssignment) -> bool {
        let has_copies = task.spec.volume_policies.iter().any(|policy| policy.copies > 0);
        task.spec.is_leased() || (has_copies && !self.has_seen_process)
    }
}

fn was_killed_with_host(end: &TaskStatus) -> bool {
    end.container.as_ref().is_some_and(|container| container.killed_with_host)
}
