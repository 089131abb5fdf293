//! Gives the lines of `GET /events` plain words and a severity.

use skep_model::{TASK_ID_LABEL, Timestamp};
use skep_rest::{Event, EventOverview};

pub(super) const INFO: &str = "info";
pub(super) const WARNING: &str = "warning";
pub(super) const ERROR: &str = "error";

pub(super) fn milliseconds(at: Timestamp) -> u64 {
    at.as_nanos() / 1_000_000
}

/// None for routine steps, and for what the store says better: the starts and ends of tasks.
pub(super) fn describe(event: &Event, hostname: &str) -> Option<EventOverview> {
    let task = attribute(event, TASK_ID_LABEL).filter(|_| event.kind == "container");
    let (severity, message) = match (event.kind.as_str(), event.action.as_str()) {
        ("container", "oom") => (ERROR, "ran out of memory".into()),
        ("container", "health_status: unhealthy") => (WARNING, "is unhealthy".into()),
        ("container", _) if task.is_some() => return None,
        ("container", "start") => (INFO, "started".into()),
        ("container", "die") => exit(attribute(event, "exitCode").unwrap_or("0")),
        ("container", _) => return None,
        ("daemon", "boot") => (WARNING, format!("is back: {}", attribute(event, "message")?)),
        ("volume", "relocate") => (ERROR, attribute(event, "warning")?.to_owned()),
        (_, "create") => (INFO, "created".into()),
        (_, "remove" | "destroy" | "delete") => (INFO, "removed".into()),
        (_, "update") => update(event),
        ("image", "pull" | "load" | "import") => (INFO, format!("{}ed", event.action)),
        _ => return None,
    };
    let name = attribute(event, "name").unwrap_or(&event.actor.id);
    let service = match event.kind.as_str() {
        "service" => Some(name),
        "container" => attribute(event, "com.docker.swarm.service.name"),
        _ => attribute(event, "service"),
    };
    Some(EventOverview {
        at: milliseconds(Timestamp::from_nanos(event.time_nano)),
        severity: severity.into(),
        kind: task.map_or(event.kind.as_str(), |_| "task").into(),
        id: task.unwrap_or(&event.actor.id).into(),
        name: task.and_then(|id| name.strip_suffix(id)?.strip_suffix('.')).unwrap_or(name).into(),
        service: service.unwrap_or_default().into(),
        node: if event.scope == "swarm" { String::new() } else { hostname.into() },
        message,
    })
}

fn attribute<'a>(event: &'a Event, key: &str) -> Option<&'a str> {
    event.actor.attributes.get(key).map(String::as_str)
}

fn exit(code: &str) -> (&'static str, String) {
    // 143 is the exit code after SIGTERM, with which containers are stopped.
    (if matches!(code, "0" | "143") { INFO } else { WARNING }, format!("exited with code {code}"))
}

/// Like `replicas 1 → 2`.
fn update(event: &Event) -> (&'static str, String) {
    let changes = event.actor.attributes.iter().filter_map(|(key, new)| match key.strip_suffix(".new")? {
        "spec" => Some(format!("release {new}")),
        field => Some(format!("{field} {} → {new}", attribute(event, &format!("{field}.old"))?)),
    });
    let changes = changes.collect::<Vec<_>>().join(", ");
    let severity = match attribute(event, "state.new") {
        Some("down") => ERROR,
        Some("disconnected") => WARNING,
        _ => INFO,
    };
    (severity, if changes.is_empty() { "changed".into() } else { format!("changed: {changes}") })
}

#[cfg(test)]
mod tests {
    use skep_rest::EventActor;

    use super::*;

    fn line(kind: &str, action: &str, attributes: &[(&str, &str)]) -> Option<String> {
        let attributes = attributes.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        let actor = EventActor { id: "id".into(), attributes };
        let event =
            describe(&Event { kind: kind.into(), action: action.into(), actor, ..Event::default() }, "one")?;
        Some(format!("{} {} {} {}", event.severity, event.kind, event.name, event.message))
    }

    #[test]
    fn events_get_words_and_a_severity() {
        let down = line("node", "update", &[("name", "w"), ("state.old", "ready"), ("state.new", "down")]);
        assert_eq!(down.unwrap(), "error node w changed: state ready → down");
        let exit = |code| line("container", "die", &[("exitCode", code)]).unwrap();
        assert_eq!(exit("3"), "warning container id exited with code 3");
        assert_eq!(exit("0"), "info container id exited with code 0");
    }

    #[test]
    fn a_tasks_container_adds_only_what_the_store_does_not_know() {
        let task = [("name", "web.1.abc"), (TASK_ID_LABEL, "abc")];
        assert_eq!(line("container", "die", &task), None);
        assert_eq!(line("container", "oom", &task).unwrap(), "error task web.1 ran out of memory");
    }
}
