//! Converts `pre_start`, and the keys below `x-skep`.

use skep_model::units::parse_duration;
use skep_model::{PreStartStep, ReleasePolicy, RestartCondition, Schedule, ServiceSpec, Ticks};

use super::environment::environment;
use super::restart::restart;
use crate::caller::Caller;
use crate::keys::{EXTENSION, nearest};
use crate::reader::{Diagnostics, Field};

/// Reads the `x-skep` at the top of the file.
pub(super) fn policy(field: &Field<'_>, out: &mut Diagnostics) -> Option<ReleasePolicy> {
    let mut policy = ReleasePolicy::default();
    for entry in field.entries(out) {
        match entry.key {
            "on_failure" => policy.rolls_back = entry.parsed(out, rolls_back).unwrap_or_default(),
            "timeout" => policy.timeout = entry.parsed(out, parse_duration).filter(|limit| !limit.is_zero()),
            _ => {}
        }
    }
    (policy != ReleasePolicy::default()).then_some(policy)
}

/// Reads the steps and the schedule of a service with these entries.
pub(super) fn release(
    entries: &[Field<'_>],
    spec: &mut ServiceSpec,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) {
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    let own = find(EXTENSION).map(|field| field.entries(out)).unwrap_or_default();
    for field in entries.iter().chain(&own).filter(|entry| entry.key == "pre_start") {
        if !spec.pre_start.is_empty() {
            field.refuse_key(out, "is given twice, in the service and below x-skep: remove one of them");
        }
        spec.pre_start = field.items(out).iter().map(|item| step(item, caller, out)).collect();
    }
    let Some(field) = own.iter().find(|entry| entry.key == "schedule") else { return };
    if field.node.is_null() {
        let text = "is empty, so the job would run at once: give it a time, or remove the key";
        if spec.mode.is_job() {
            field.refuse_key(out, text);
        }
        return;
    }
    if !spec.mode.is_job() {
        return field
            .refuse_key(out, "is only for jobs: add 'deploy: {mode: replicated-job}' to the service");
    }
    spec.schedule = schedule(field, out).map(Box::new);
    let policy = find("deploy").and_then(|deploy| deploy.node.entry("restart_policy"));
    if policy.is_none() {
        // As with cron, a run that fails is over. Otherwise it would be tried forever, and keep all later ones from running.
        spec.task.restart.condition = RestartCondition::None;
        restart(find("restart"), &mut spec.task.restart, &mut Diagnostics::default());
        let is_endless =
            spec.task.restart.condition != RestartCondition::None && spec.task.restart.attempts_max == 0;
        if let Some(field) = find("restart").filter(|_| is_endless) {
            field.warn(out, "repeats a run that fails until it succeeds, and later runs are skipped: use 'no' or 'on-failure:3'");
        }
    }
}

fn rolls_back(word: &str) -> Result<bool, String> {
    match word {
        "rollback" | "pause" => Ok(word == "rollback"),
        _ => Err(format!("'{word}' is not known: use rollback or pause")),
    }
}

fn step(item: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> PreStartStep {
    let mut step = PreStartStep::default();
    for entry in item.entries(out) {
        match entry.key {
            "command" => step.command = entry.command(caller.dialect, out),
            "entrypoint" => step.entrypoint = entry.command(caller.dialect, out),
            "image" => step.image = entry.text(out).unwrap_or_default(),
            "user" => step.user = entry.word(out).unwrap_or_default(),
            "working_dir" => step.working_directory = entry.text(out).unwrap_or_default(),
            "environment" => step.environment = environment(&entry, caller, out),
            "privileged" => step.privileged = entry.switch(out).unwrap_or_default(),
            "timeout" => step.timeout = entry.parsed(out, parse_duration),
            "per_replica" if entry.switch(out) == Some(true) => {
                entry.refuse(
                    out,
                    "is not supported: a step runs once for the service; use the entrypoint for each task",
                );
            }
            _ => {}
        }
    }
    step
}

/// None if it is wrong, which is then reported.
fn schedule(field: &Field<'_>, out: &mut Diagnostics) -> Option<Schedule> {
    let entries = if field.is_mapping() { field.entries(out) } else { Vec::new() };
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    if field.is_mapping() && find("cron").is_none() {
        field.refuse_key(out, "needs the key 'cron', e.g. cron: \"0 3 * * *\"");
        return None;
    }
    let line = find("cron").unwrap_or(field);
    let mut schedule = short_form(&line.word(out)?);
    for entry in &entries {
        match entry.key {
            "zone" if !schedule.zone.is_empty() => {
                entry.refuse_key(out, "is given twice: remove the zone from 'cron'")
            }
            "zone" => schedule.zone = entry.text(out)?,
            "overlap" => {
                schedule.overlap =
                    entry.parsed(out, |word| word.parse().map_err(|error| format!("{error}")))?
            }
            "catch_up" => schedule.catch_up = entry.parsed(out, parse_duration)?,
            "timeout" => schedule.timeout = Some(entry.parsed(out, parse_duration)?),
            _ => {}
        }
    }
    let Err(error) = Ticks::of(&schedule) else { return Some(schedule) };
    match nearest_zone(&schedule.zone).filter(|_| error.path == "zone") {
        Some(zone) => find("zone")
            .unwrap_or(line)
            .refuse(out, format!("'{}' is not a time zone: did you mean '{zone}'?", schedule.zone)),
        None => find(&error.path).unwrap_or(line).refuse(out, error.reason),
    }
    None
}

/// Takes the zone off the end of a line.
pub(super) fn short_form(line: &str) -> Schedule {
    let mut words: Vec<&str> = line.split_whitespace().collect();
    let fields = match words.first() {
        Some(&"@every") => 2,
        Some(word) if word.starts_with('@') => 1,
        _ => 5,
    };
    let is_last = words.len() == fields + 1 || words.last().is_some_and(|word| word.contains('/'));
    let zone = words.pop_if(|word| is_last && word.starts_with(|first: char| first.is_ascii_alphabetic()));
    Schedule { cron: words.join(" "), zone: zone.unwrap_or_default().into(), ..Schedule::default() }
}

fn nearest_zone(wrong: &str) -> Option<String> {
    let zones = Ticks::zones();
    let names: Vec<&str> = zones.iter().map(String::as_str).collect();
    let city = |name: &str| name.rsplit('/').next().unwrap_or_default().to_lowercase();
    names
        .iter()
        .copied()
        .find(|name| city(name) == city(wrong))
        .or_else(|| nearest(wrong, &names))
        .map(str::to_owned)
}
