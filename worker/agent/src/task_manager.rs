//! Runs one task: takes it from step to step and reports its status.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use skep_executor::{Controller, ControllerError, TaskAction, next_step};
use skep_model::{
    ContainerStatus, TaskAssignment, TaskError, TaskMessage, TaskState, TaskStatus, UpdateOrder, deadlines,
};
use skep_runtime::{Backoff, Latest};

use crate::local_restarts::LocalRestarts;
use crate::storage::TaskStorage;
use crate::task_context::TaskContext;

/// Delay before the first retry after a temporary error.
const RETRY_FIRST: Duration = Duration::from_millis(200);
/// Longest delay between retries.
const RETRY_LONGEST: Duration = Duration::from_secs(10);

/// Takes one task through all its states, step by step.
pub(crate) struct TaskManager {
    shared: TaskContext,
    assignment: Latest<TaskAssignment>,
    controller: Arc<dyn Controller>,
    status: TaskStatus,
    removed: bool,
    restarts: LocalRestarts,
    /// None if the task need not prove its release, or has reported that it did.
    monitored: Option<MonitorTime>,
}

/// The time for which a task has to run to prove its release.
#[derive(Clone, Copy, Default)]
struct MonitorTime {
    /// The uptime at which the task started.
    since: Duration,
    length: Duration,
}

impl TaskManager {
    /// Starts from `ended` if the task has ended, otherwise from the first step. Repeated steps are harmless,
    /// because each one finds what exists already.
    pub(crate) async fn new(
        shared: TaskContext,
        assignment: Latest<TaskAssignment>,
        ended: Option<TaskStatus>,
    ) -> Result<Self, ControllerError> {
        let controller = shared.executor.controller(&assignment.get()).await?;
        let status = ended.unwrap_or(TaskStatus { state: TaskState::Assigned, ..TaskStatus::default() });
        if status.state.is_ended() {
            shared.outbox.put(assignment.get().id, status.clone());
        }
        Ok(Self {
            shared,
            assignment,
            controller,
            status,
            removed: false,
            restarts: LocalRestarts::default(),
            monitored: None,
        })
    }

    /// Runs the task until this future is dropped.
    pub(crate) async fn run(mut self) {
        let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
        let latest = self.assignment.clone();
        loop {
            let (seen, assignment) = latest.get_versioned();
            if self.status.state.is_ended() {
                self.shared.stopping.remove(assignment.id);
            }
            let step = next_step(self.status.state, assignment.desired);
            let done = tokio::select! {
                biased;
                done = self.take_step(step, assignment.desired) => Some(done),
                () = stop_wanted(&latest, seen, step) => None,
            };
            match done {
                Some(Ok(Some(status))) => {
                    backoff.reset();
                    if self.restart_locally(&status).await {
                        self.status = self.new_status(TaskState::Ready, TaskMessage::Prepared);
                    } else {
                        self.set_status(status).await;
                    }
                }
                // Nothing to do until the assignment changes.
                Some(Ok(None)) => {
                    let desired = self.assignment.changed(seen).await.1.desired;
                    // Only managers that were restored from an older state want such a task to run again.
                    if self.status.state.is_ended() && desired < assignment.desired {
                        self.shared.outbox.put(assignment.id, self.status.clone());
                    }
                }
                Some(Err(error)) => {
                    self.report_temporary_error(&error);
                    let wait = backoff.next_random_wait(self.shared.env.random().fraction());
                    let changed = self.assignment.changed(seen);
                    drop(self.shared.env.timeout(wait, changed).await);
                }
                // The step was interrupted, because the task has to stop.
                None => {}
            }
        }
    }

    /// Prepares the task again if it has ended, its policy restarts it, and no manager answers. The end is neither stored
    /// nor reported before that is settled, so no manager knows of an end that a restart takes back.
    /// Returns whether the task was prepared again.
    async fn restart_locally(&mut self, end: &TaskStatus) -> bool {
        let latest = self.assignment.clone();
        let env = self.shared.env.clone();
        let (seen, task) = latest.get_versioned();
        let now = env.uptime();
        let Some(delay) = self.restarts.delay(&task, end, now) else { return false };
        let (silent_since, answered) = self.shared.contact.ask(now);
        let mut has_managers = std::pin::pin!(async {
            tokio::select! {
                biased;
                () = answered => {}
                () = stop_wanted(&latest, seen, TaskAction::Watch) => {}
            }
        });
        let mut wait = delay.max((silent_since + deadlines::LOCAL_RESTART).saturating_sub(now));
        let service = &task.spec.name;
        let slot = task.slot;
        let ended = end.error_text();
        let mut is_logged = false;
        while env.timeout(wait, has_managers.as_mut()).await.is_err() {
            match self.controller.prepare_again().await {
                Ok(()) => {
                    tracing::warn!(service, slot, %ended, "no manager answers, so this node restarts the task");
                    self.restarts.note(end, env.uptime());
                    return true;
                }
                Err(error) if !is_logged => {
                    is_logged = true;
                    tracing::error!(service, slot, %ended, %error, "no manager answers, and this node cannot restart the task");
                }
                Err(_) => {}
            }
            // What the task lacks may still come, such as room on the disk.
            wait = RETRY_LONGEST;
        }
        false
    }

    /// Performs a step. Returns the new status, or none if there was nothing to do.
    async fn take_step(
        &mut self,
        step: TaskAction,
        desired: TaskState,
    ) -> Result<Option<TaskStatus>, ControllerError> {
        match step {
            TaskAction::Accept => Ok(Some(self.new_status(TaskState::Accepted, TaskMessage::Accepted))),
            TaskAction::Prepare => self.prepare().await.map(Some),
            TaskAction::Start => self.start().await.map(Some),
            TaskAction::Watch => self.watch().await.map(Some),
            TaskAction::Stop => self.stop(desired).await.map(Some),
            TaskAction::Remove => self.remove().await.map(|()| None),
            TaskAction::Rest => Ok(None),
        }
    }

    async fn prepare(&mut self) -> Result<TaskStatus, ControllerError> {
        if self.status.state < TaskState::Preparing {
            let preparing = self.new_status(TaskState::Preparing, TaskMessage::Preparing);
            self.set_status(preparing).await;
        }
        let controller = Arc::clone(&self.controller);
        match self.with_progress(controller.prepare()).await {
            Ok(()) => Ok(self.new_status(TaskState::Ready, TaskMessage::Prepared)),
            Err(error) if error.is_temporary() => Err(error),
            Err(error) => {
                Ok(self.status_after_error(TaskState::Rejected, TaskMessage::Preparing, &error).await)
            }
        }
    }

    /// Awaits a call of the controller. Meanwhile it reports the call's progress to managers, and when the task
    /// has run long enough to take over from its predecessor or to prove its release.
    async fn with_progress<T>(&mut self, mut call: BoxFuture<'_, T>) -> T {
        let controller = Arc::clone(&self.controller);
        // Version 1 is the initial state, which has no message. Any other is left from an earlier call.
        let mut seen = controller.progress(1).now_or_never().map_or(1, |(version, _)| version);
        loop {
            let env = self.shared.env.clone();
            let MonitorTime { since, length: monitor } = self.monitored.unwrap_or_default();
            let report_after = self.pending_handover().map_or(monitor, |handover| handover.min(monitor));
            let is_monitored = self.monitored.is_some() && self.status.state == TaskState::Running;
            let (version, message) = tokio::select! {
                biased;
                done = &mut call => return done,
                changed = controller.progress(seen) => changed,
                () = env.sleep(since.saturating_add(report_after).saturating_sub(env.uptime())), if is_monitored => {
                    self.report_running_time(report_after, monitor).await;
                    continue;
                }
            };
            seen = version;
            self.status.message = message;
            if self.status.state == TaskState::Running || self.status.message.kind().is_overdue() {
                let known = self.status.container.as_deref().cloned().unwrap_or_default();
                let ContainerStatus { monitored_ms, may_take_over, .. } = known;
                self.status.container = controller
                    .status()
                    .await
                    .map(|current| Box::new(ContainerStatus { monitored_ms, may_take_over, ..current }));
            }
            self.shared.outbox.put(self.assignment.get().id, self.status.clone());
        }
    }

    /// How long the task must run before its predecessor may stop. None if predecessors stop first, or if that
    /// time has been reported.
    fn pending_handover(&self) -> Option<Duration> {
        if self.status.container.as_ref()?.may_take_over {
            return None;
        }
        let configs = self.assignment.read(|task| [task.spec.update, task.spec.rollback]);
        let overlapping =
            configs.into_iter().flatten().filter(|config| config.order == UpdateOrder::StartFirst);
        overlapping.map(|config| config.handover_time()).max()
    }

    /// Reports that the task has run for this much of its monitor time, unless it has ended.
    async fn report_running_time(&mut self, time: Duration, monitor: Duration) {
        let has_ended = self.controller.status().await.is_some_and(|container| container.exit_code.is_some());
        if has_ended || time == monitor {
            self.monitored = None;
        }
        if !has_ended && let Some(container) = &mut self.status.container {
            if time == monitor {
                container.monitored_ms = Some(u64::try_from(time.as_millis()).unwrap_or(u64::MAX).max(1));
            } else {
                container.may_take_over = true;
            }
            self.shared.outbox.put(self.assignment.get().id, self.status.clone());
        }
    }

    async fn start(&mut self) -> Result<TaskStatus, ControllerError> {
        if self.status.state < TaskState::Starting {
            self.until_volumes_are_free().await;
            let starting = self.new_status(TaskState::Starting, TaskMessage::Starting);
            self.set_status(starting).await;
        }
        let controller = Arc::clone(&self.controller);
        match self.with_progress(controller.start()).await {
            Ok(()) => {
                let mut container = self.controller.status().await.map(Box::new);
                let exit_code = container.as_ref().and_then(|container| container.exit_code);
                if exit_code.is_some_and(|code| self.has_missed_readiness(code)) {
                    return self.watch().await;
                }
                self.restarts.has_seen_process |=
                    container.as_ref().is_some_and(|container| container.pid.is_some());
                let monitor = self.assignment.read(|task| task.monitor);
                self.monitored =
                    monitor.map(|length| MonitorTime { since: self.shared.env.uptime(), length });
                if let Some(container) = &mut container {
                    // Zero says that the task is monitored, and has not run long enough yet.
                    container.monitored_ms = monitor.map(|_| 0);
                }
                let message = match self.restarts.count {
                    0 => TaskMessage::Started,
                    times => TaskMessage::RestartedLocally { times },
                };
                Ok(TaskStatus { container, ..self.new_status(TaskState::Running, message) })
            }
            Err(error) if error.is_temporary() => Err(error),
            Err(error) => Ok(self.status_after_error(TaskState::Failed, TaskMessage::Starting, &error).await),
        }
    }

    /// Whether a program that has ended during its start must not be reported as running. For a server, or with a health check,
    /// that means ready: clients would be sent to it, its dependants would start, and its predecessor would stop.
    fn has_missed_readiness(&self, exit_code: i32) -> bool {
        let spec = self.assignment.read(|task| Arc::clone(&task.spec));
        // The check may also come from the image.
        let has_health_check = spec.task.container.health.is_some()
            || matches!(
                self.status.message,
                TaskMessage::WaitingForHealth | TaskMessage::NeverHealthy { .. }
            );
        spec.uses_ingress() || (has_health_check && exit_code != 0)
    }

    async fn until_volumes_are_free(&self) {
        let task = self.assignment.get();
        // After a restart of the daemon, the container may be running already.
        if !crate::writers::written_volumes(&task).is_empty()
            && self.controller.status().await.is_none_or(|container| container.pid.is_none())
        {
            let report = |message| TaskStatus { message, ..self.status.clone() };
            self.shared.stopping.until_free(&task, |why| self.shared.outbox.put(task.id, report(why))).await;
        }
    }

    async fn stop(&mut self, desired: TaskState) -> Result<TaskStatus, ControllerError> {
        // One that does not run yet may be in the middle of its start.
        let was_running = self.controller.is_running();
        tokio::select! {
            biased;
            stopped = self.controller.shutdown() => stopped?,
            () = until_dead_on_stalled_disk(&self.shared, &*self.controller), if was_running => {}
        }
        let container = self.controller.status().await.or_else(|| self.status.container.as_deref().cloned());
        if desired == TaskState::Remove {
            // Managers may delete the task as soon as they hear that it has ended, so remove the container
            // first.
            self.remove().await?;
        }
        let container = container.map(|container| Box::new(ContainerStatus { pid: None, ..container }));
        Ok(TaskStatus { container, ..self.new_status(TaskState::Shutdown, TaskMessage::Shutdown) })
    }

    async fn remove(&mut self) -> Result<(), ControllerError> {
        if !self.removed {
            self.controller.remove().await?;
            self.removed = true;
        }
        Ok(())
    }

    fn new_status(&self, state: TaskState, message: TaskMessage) -> TaskStatus {
        TaskStatus { state, at: self.shared.env.now(), message, ..TaskStatus::default() }
    }

    async fn watch(&mut self) -> Result<TaskStatus, ControllerError> {
        let controller = Arc::clone(&self.controller);
        let shared = self.shared.clone();
        let ended = tokio::select! {
            biased;
            ended = self.with_progress(controller.wait()) => ended,
            () = until_dead_on_stalled_disk(&shared, &*controller) => {
                let error = TaskError::NodeCannotWrite { detail: shared.storage.fault() };
                let failed = self.new_status(TaskState::Failed, TaskMessage::Started);
                return Ok(TaskStatus { error: Some(error.into()), ..failed });
            }
        };
        match ended {
            Ok(container) => Ok(self.status_after_exit(container).await),
            Err(error) if error.is_temporary() => Err(error),
            Err(error) => Ok(self.status_after_error(TaskState::Failed, TaskMessage::Started, &error).await),
        }
    }

    async fn status_after_exit(&self, container: ContainerStatus) -> TaskStatus {
        let code = container.exit_code.unwrap_or_default();
        let error = if container.oom_killed {
            Some(TaskError::OutOfMemory { code })
        } else if container.killed_with_host {
            Some(TaskError::KilledWithHost)
        } else if code != 0 && container.fills_new_data {
            Some(TaskError::FirstImportFailed { code })
        } else if code != 0 {
            Some(TaskError::NonZeroExit { code })
        } else {
            None
        };
        let status = match error {
            None => self.new_status(TaskState::Complete, TaskMessage::Finished),
            Some(error) => TaskStatus {
                error: Some(error.into()),
                ..self.new_status(TaskState::Failed, TaskMessage::Started)
            },
        };
        let container = Some(Box::new(self.with_tail(container, status.state).await));
        TaskStatus { container, ..status }
    }

    async fn status_after_error(
        &self,
        state: TaskState,
        message: TaskMessage,
        error: &ControllerError,
    ) -> TaskStatus {
        let mut container = self.controller.status().await;
        if let ControllerError::Failed { exit_code: Some(code), .. } = error {
            container.get_or_insert_default().exit_code = Some(*code);
        }
        let container = match container {
            Some(container) => Some(Box::new(self.with_tail(container, state).await)),
            None => None,
        };
        TaskStatus {
            error: Some(error.reason().clone().into()),
            container,
            ..self.new_status(state, message)
        }
    }

    /// Adds the last lines of output if the task failed.
    async fn with_tail(&self, container: ContainerStatus, state: TaskState) -> ContainerStatus {
        match state {
            TaskState::Failed => ContainerStatus { log_tail: self.controller.log_tail().await, ..container },
            _ => container,
        }
    }

    /// Reports why a step takes long. The task stays in its state.
    fn report_temporary_error(&mut self, error: &ControllerError) {
        let task = self.assignment.get().id;
        tracing::warn!(%task, %error, state = %self.status.state, "a step of the task failed and will be tried again");
        self.status.error = Some(error.reason().clone().into());
        self.shared.outbox.put(task, self.status.clone());
    }

    /// Adopts a status and reports it to managers. A final status is written to disk first.
    async fn set_status(&mut self, mut status: TaskStatus) {
        // This report may replace one with the running time that managers have not received.
        if let Some(new) = &mut status.container
            && let Some(old) = &self.status.container
        {
            new.monitored_ms = new.monitored_ms.or(old.monitored_ms);
        }
        let task = self.assignment.get().id;
        tracing::debug!(%task, state = %status.state, error = %status.error_text(), "task");
        if status.state == TaskState::Failed
            && let Some(error) = status.error.as_deref()
        {
            let service = self.assignment.read(|assignment| assignment.spec.name.clone());
            tracing::warn!(%task, %service, error = %error.brief(), "a task has failed");
        }
        if status.state.is_ended()
            && let Err(error) = self.shared.storage.put_ended(task, &status).await
        {
            tracing::error!(%task, %error, "the task's final status could not be written to disk");
        }
        self.status = status.clone();
        self.shared.outbox.put(task, status);
    }
}

/// The controller writes to the disk before it tells of a task's end, so it would never return.
async fn until_dead_on_stalled_disk(shared: &TaskContext, controller: &dyn Controller) {
    loop {
        shared.storage.until_stalled().await;
        if !controller.is_running() {
            return;
        }
        shared.env.sleep(RETRY_LONGEST).await;
    }
}

/// Returns when the running step is no longer wanted. Preparing, starting and watching are only interrupted
/// by a request to stop.
async fn stop_wanted(assignment: &Latest<TaskAssignment>, seen: u64, step: TaskAction) {
    let mut seen = seen;
    loop {
        let (version, newest) = assignment.changed(seen).await;
        seen = version;
        let interruptible = matches!(step, TaskAction::Prepare | TaskAction::Start | TaskAction::Watch);
        if interruptible && newest.desired > TaskState::Complete {
            return;
        }
    }
}
