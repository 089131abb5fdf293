//! Decides what an agent does next with a task.

use skep_model::TaskState;

/// The next action for a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskAction {
    /// Confirm that the node has accepted the task.
    Accept,
    /// Pull the image and create the container.
    Prepare,
    /// Start the container.
    Start,
    /// Wait until the container ends or the desired state changes.
    Watch,
    /// Stop the container, if there is one.
    Stop,
    /// Wait until the desired state changes.
    Rest,
    /// Remove the container.
    Remove,
}

/// The next step for a task in `state` whose desired state is `desired`. It depends on nothing else, so a
/// restarted agent continues where the old one stopped.
pub fn next_step(state: TaskState, desired: TaskState) -> TaskAction {
    if state.is_ended() {
        return if desired == TaskState::Remove { TaskAction::Remove } else { TaskAction::Rest };
    }
    if desired > TaskState::Complete {
        return TaskAction::Stop;
    }
    match state {
        TaskState::New | TaskState::Pending | TaskState::Assigned => TaskAction::Accept,
        TaskState::Accepted | TaskState::Preparing => TaskAction::Prepare,
        TaskState::Ready if desired <= TaskState::Ready => TaskAction::Rest,
        TaskState::Ready | TaskState::Starting => TaskAction::Start,
        _ => TaskAction::Watch,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_life_from_assignment_to_running() {
        let desired = TaskState::Running;
        assert_eq!(next_step(TaskState::Assigned, desired), TaskAction::Accept);
        assert_eq!(next_step(TaskState::Accepted, desired), TaskAction::Prepare);
        assert_eq!(next_step(TaskState::Ready, desired), TaskAction::Start);
        assert_eq!(next_step(TaskState::Running, desired), TaskAction::Watch);
        assert_eq!(next_step(TaskState::Failed, desired), TaskAction::Rest);
    }

    #[test]
    fn a_replacement_gets_ready_and_waits() {
        assert_eq!(next_step(TaskState::Accepted, TaskState::Ready), TaskAction::Prepare);
        assert_eq!(next_step(TaskState::Ready, TaskState::Ready), TaskAction::Rest);
    }

    #[test]
    fn a_jobs_task_runs_to_its_end() {
        assert_eq!(next_step(TaskState::Ready, TaskState::Complete), TaskAction::Start);
        assert_eq!(next_step(TaskState::Running, TaskState::Complete), TaskAction::Watch);
        assert_eq!(next_step(TaskState::Complete, TaskState::Complete), TaskAction::Rest);
    }

    #[test]
    fn stopping_wins_over_everything_that_has_not_ended() {
        for &state in TaskState::all().iter().filter(|state| !state.is_ended()) {
            assert_eq!(next_step(state, TaskState::Shutdown), TaskAction::Stop, "{state}");
            assert_eq!(next_step(state, TaskState::Remove), TaskAction::Stop, "{state}");
        }
        assert_eq!(next_step(TaskState::Shutdown, TaskState::Remove), TaskAction::Remove);
    }
}
