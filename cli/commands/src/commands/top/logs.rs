//! Follows a log, with the time and the task's name before each line.

use std::collections::BTreeMap;

use futures::StreamExt;
use futures::stream::{self, LocalBoxStream};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use skep_client::{Client, TaskLine};
use skep_rest::Why;
use skep_terminal::output::short_id;

/// Earlier lines of each task that a log begins with.
const TAIL: usize = 200;

/// `names` has the tasks that are known by id. The daemon is asked once for each other one, such as a task that has ended.
pub(super) async fn follow(
    client: &Client,
    path: String,
    names: BTreeMap<String, String>,
) -> LocalBoxStream<'_, Vec<String>> {
    let chunks = match client.task_lines(&path, TAIL).await {
        Ok(lines) => lines.ready_chunks(1000).boxed(),
        Err(failure) => return stream::iter([vec![failure.to_string()]]).boxed_local(),
    };
    let labelled = stream::unfold((chunks, names), move |(mut chunks, mut names)| async move {
        let lines = chunks.next().await?;
        for TaskLine { task, .. } in &lines {
            if !task.is_empty() && !names.contains_key(task) {
                let why = client.get::<Why>(&format!("/why/{task}")).await;
                names.insert(task.clone(), why.map_or_else(|_| short_id(task), |why| why.name));
            }
        }
        let zone = TimeZone::system();
        Some((lines.into_iter().map(|line| label(line, &names, &zone)).collect(), (chunks, names)))
    });
    labelled.boxed_local()
}

fn label(line: TaskLine, names: &BTreeMap<String, String>, zone: &TimeZone) -> String {
    match (line.at.parse::<Timestamp>(), names.get(&line.task)) {
        (Ok(at), Some(name)) => {
            format!("{} {name} | {}", zone.to_datetime(at).strftime("%H:%M:%S"), line.text)
        }
        _ => line.text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_its_local_time_and_the_name_of_its_task() {
        let line = TaskLine {
            at: "2024-05-01T10:20:30.5Z".into(),
            task: "t".into(),
            text: "up".into(),
            ..TaskLine::default()
        };
        let names = BTreeMap::from([("t".into(), "web.1".into())]);
        assert_eq!(label(line, &names, &TimeZone::fixed(jiff::tz::offset(2))), "12:20:30 web.1 | up");
    }
}
