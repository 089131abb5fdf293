//! Describes in a few words what is happening with a service.

use std::collections::BTreeMap;

use skep_rest::{Task, UpdateStatus};

use super::count::Count;
use super::tasks::{ended_badly, label, reason};

/// Lists the states of unfinished tasks, why tasks are waiting, and the latest failure. `new` are the tasks
/// that the command caused.
pub(super) fn phase(count: Count, update: Option<&UpdateStatus>, mine: &[&Task], new: &[&Task]) -> String {
    let words = words(count, mine, new).join(", ");
    if let Some(update) = update.filter(|update| update.canary && words.is_empty()) {
        return update.message.clone();
    }
    let doing = match update.map(|update| update.state.as_str()) {
        Some("updating") => "updating",
        Some("rollback_started") => "rolling back",
        _ if words.is_empty() => return "waiting for tasks".to_owned(),
        _ => return words,
    };
    let serves = |task: &&Task| task.desired_state == "running" && task.status.known_state() == "running";
    match words.is_empty() {
        false if count.done == 0 && !count.is_job && mine.iter().any(serves) => {
            format!("{doing}: {words}; the old version still runs")
        }
        false => format!("{doing}: {words}"),
        true if count.done == count.wanted => format!("{doing}: watching the new tasks"),
        true => doing.to_owned(),
    }
}

fn words(count: Count, mine: &[&Task], new: &[&Task]) -> Vec<String> {
    let mut states: BTreeMap<&str, usize> = BTreeMap::new();
    let mut open =
        mine.iter().filter(|task| task.desired_state != "shutdown" && task.desired_state != "remove");
    // Running tasks of a job are not finished yet.
    let is_open = |state: &str| state != "complete" && (count.is_job || state != "running");
    for task in open.clone().filter(|task| is_open(task.status.known_state()) && !ended_badly(task)) {
        *states.entry(task.status.known_state()).or_default() += 1;
    }
    let mut words: Vec<String> = states.iter().map(|(state, count)| format!("{count} {state}")).collect();
    let starting = open.clone().filter(|task| task.status.known_state() == "starting");
    words.extend(
        starting
            .map(|task| &task.status)
            .find(|it| it.message_kind().is_waiting())
            .map(|it| it.message.clone()),
    );
    let waiting = open.rfind(|task| task.status.known_state() == "pending" && !task.status.err.is_empty());
    let failed =
        new.iter().copied().filter(|task| ended_badly(task)).max_by(|a, b| a.created_at.cmp(&b.created_at));
    words.extend(waiting.map(|task| task.status.err.clone()));
    words.extend(failed.map(|task| format!(".{} {}: {}", label(task), task.status.state, reason(task))));
    words
}
