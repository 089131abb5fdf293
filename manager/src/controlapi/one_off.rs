//! Creates, starts and stops one-off commands.

use std::sync::Arc;

use skep_model::{Change, OneOff, StopReason, Task, TaskId, TaskState, Transaction};
use skep_plan::one_offs;
use skep_store::View;

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Creates the task of a command.
    ///
    /// # Errors
    /// If the service does not exist, or the command is invalid.
    pub async fn create_one_off(&self, service: &str, one_off: &OneOff) -> Result<TaskId, ControlError> {
        let now = self.env.now();
        let create = |view: &View| {
            let service = view.find_service(service)?;
            let (changes, task) = one_offs::created(view, service, one_off, now)?;
            Ok((Transaction { changes }, task))
        };
        self.writer.change(create).await
    }

    /// Starts a command whose client has attached. The call to attach has checked the rights and written the
    /// audit entry, so this write needs neither.
    ///
    /// # Errors
    /// If it no longer waits.
    pub async fn start_one_off(&self, task: TaskId) -> Result<(), ControlError> {
        let start = |view: &View| {
            let found = find_one_off(view, task)?;
            if found.desired != TaskState::Ready {
                return Err(ControlError::Precondition(format!("task {task} no longer waits for a client")));
            }
            let started = Task { desired: TaskState::Complete, ..Task::clone(found) };
            Ok((Transaction { changes: vec![Change::Update(started.into())] }, ()))
        };
        self.writer.unchecked.change(start).await
    }

    /// Stops a command, unless it has ended.
    ///
    /// # Errors
    /// If the task runs no one-off command.
    pub async fn stop_one_off(&self, task: TaskId) -> Result<(), ControlError> {
        let now = self.env.now();
        let stop = |view: &View| {
            let changes =
                Vec::from_iter(one_offs::stopped(find_one_off(view, task)?, now, &StopReason::ByHand));
            Ok((Transaction { changes }, ()))
        };
        self.writer.change(stop).await
    }
}

fn find_one_off(view: &View, task: TaskId) -> Result<&Arc<Task>, ControlError> {
    let found = view.task(task).filter(|found| view.is_one_off(found.service));
    found.ok_or_else(|| ControlError::Precondition(format!("task {task} is not a one-off command")))
}
