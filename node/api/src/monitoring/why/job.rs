//! Explains a job that has no run at the moment.

use skep_model::{RunResult, Service, Ticks};
use skep_store::View;

/// Its state as a word and a sentence; none if it has a run, or is no job with a history.
pub(crate) fn between_runs(service: &Service) -> Option<(&'static str, String)> {
    let runs = service.runs.as_ref().filter(|_| service.is_between_runs())?;
    let ticks = service.spec.schedule.as_deref().and_then(|schedule| Ticks::of(schedule).ok());
    let next =
        ticks.map(|ticks| format!("; the next run is at {}", ticks.shown(runs.next_at))).unwrap_or_default();
    let (state, what) = match (runs.trouble(), runs.last_run()) {
        (Some(record), _) if record.result == RunResult::Failed => {
            ("failing", format!("run {} failed: {}", record.run, record.message))
        }
        (Some(record), _) => (
            "missed",
            format!("{} of its scheduled runs did not start, because {}", record.ticks, record.message),
        ),
        (None, Some(record)) => ("ok", format!("run {} {}", record.run, record.result)),
        (None, None) => ("ok", "it has not run yet".to_owned()),
    };
    Some((state, format!("{what}{next}")))
}

/// Names the task of an earlier run for which the job waits.
pub(super) fn earlier_run(view: &View, service: &Service) -> Option<String> {
    let task = skep_manager::unfinished_tasks(view, service).first()?.id;
    Some(format!(
        "it waits for task {task} of an earlier run: to end that, run \"skep job stop {}\"",
        service.spec.name
    ))
}
