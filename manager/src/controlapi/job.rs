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
                current_run(view, service).into_iter().for_each(|run| runs.add(run));
                let stops = view.service_tasks(service.id).any(|task| {
                    let is_there = task.node.and_then(|node| view.node(node)).is_some_and(|node| node.may_be_there());
                    is_there && task.is_given() && !task.status.state.is_ended()
                });
                if let Some(run) = runs.last_run().filter(|run| run.result == RunResult::Running || stops) {
                    let text = format!("run {} of job {name} has not ended: wait for it, or end it with skep job stop {name}", run.run);
                    return Err(ControlError::Precondition(text));
                }
                let run = service.job.map_or(1, |job| job.iteration + 2);
                Ok((Transaction { changes: started(view, service, runs, Timestamp::NEVER, now) }, run))
            })
            .await
    }

    /// Stops the `pre_start` step of a service, or else the run of a job that is at work. That has then failed. Returns the run's
    /// number; 0 for a step.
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
                if let Some(changes) = Some(cancelled_tasks(view, service, now)).filter(|it| !it.is_empty()) {
                    return Ok((Transaction { changes }, service.job.map_or(1, |job| job.iteration)));
                }
                let mut runs = service.runs.clone().unwrap_or_default();
                current_run(view, service).into_iter().for_each(|run| runs.add(run));
                let none = || {
                    ControlError::Precondition(format!(
                        "service {} has no run in progress",
                        service.spec.name
                    ))
                };
                let run = runs.running().ok_or_else(none)?.run;
                runs.end_run(RunResult::Failed, "it was stopped by hand".into(), now);
                let next = Service { runs: Some(runs), ..Service::clone(service) };
                Ok((Transaction { changes: vec![Change::Update(next.into())] }, run))
            })
            .await
    }
}
