//! Runs jobs by hand.

use skep_model::{Change, RunResult, Service, Timestamp, Transaction};
use skep_plan::{cancelled_step, cancelled_tasks, current_run, started};

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Starts another run of a job, whatever its schedule says. Returns the run's number.
    ///
    /// # Errors
    /// If the service does not exist, is no job, or has a run that has not ended.
    pub async fn run_job(&self, reference: &str) -> Result<u64, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                let name = &service.spec.name;
                if !service.spec.mode.is_job() {
                    let text = format!("service {name} is not a job: to replace its tasks, use skep service restart {name}");
                    return Err(ControlError::Precondition(text));
                }
                if service.spec.mode.is_suspended_job() {
                    return Err(ControlError::Precondition(format!("job {name} is scaled to 0: first run skep service scale {name}=1")));
                }
                let mut runs = service.runs.as_deref().cloned().unwrap_or_default();
                if let Some(run) = current_run(view, service) {
                    runs.add(run);
                }
                let has_live_task = view.service_tasks(service.id).any(|task| {
                    let is_there = task.node.and_then(|node| view.node(node)).is_some_and(|node| node.may_be_up());
                    is_there && task.is_assigned() && !task.status.state.is_ended()
                });
                if let Some(run) = runs.last_run()
                    && (run.result == RunResult::Running || has_live_task)
                {
                    let text = format!("run {} of job {name} has not ended: wait for it, or end it with skep job stop {name}", run.run);
                    return Err(ControlError::Precondition(text));
                }
                // Iterations count from 0 and runs from 1, and this is the run after the current one.
                let run = service.job.map_or(1, |job| job.iteration + 2);
                Ok((Transaction { changes: started(view, service, runs, Timestamp::NEVER, now) }, run))
            })
            .await
    }

    /// Stops the `pre_start` step of a service, or else the current run of a job. The step or run counts as
    /// failed. Returns the run's number; 0 for a step.
    ///
    /// # Errors
    /// If the service does not exist or has no run.
    pub async fn stop_job(&self, reference: &str) -> Result<u64, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                if let Some(changes) = cancelled_step(view, service, now) {
                    return Ok((Transaction { changes }, 0));
                }
                // The current run may wait for tasks of the run before it. Then those are stopped instead.
                let changes = cancelled_tasks(view, service, now);
                if !changes.is_empty() {
                    return Ok((Transaction { changes }, service.job.map_or(1, |job| job.iteration)));
                }
                let mut runs = service.runs.clone().unwrap_or_default();
                if let Some(run) = current_run(view, service) {
                    runs.add(run);
                }
                let no_run = || {
                    ControlError::Precondition(format!(
                        "service {} has no run in progress",
                        service.spec.name
                    ))
                };
                let run = runs.running().ok_or_else(no_run)?.run;
                runs.end_run(RunResult::Failed, "it was stopped by hand".into(), now);
                let next = Service { runs: Some(runs), ..Service::clone(service) };
                Ok((Transaction { changes: vec![Change::Update(next.into())] }, run))
            })
            .await
    }
}
