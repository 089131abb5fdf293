//! Describes the differences between two specs of a service with the names of the API's fields.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use skep_model::MountKind;
use skep_rest::ServiceSpec;

use super::compare::{Difference, compare};

/// Maximum number of differences to list.
const NAMED_MAX: usize = 6;
/// Maximum length of a value, in characters. Longer values are cut.
const VALUE_CHARACTERS_MAX: usize = 60;
/// Characters of a cut value that are shown before the first change.
const CHARACTERS_BEFORE: usize = 20;
/// The fields that hold command lines or options for other programs, either of which may contain passwords.
const NAMED_ONLY: [&str; 8] =
    ["Command", "Args", "Healthcheck", "PreStart", "PostStart", "PreStop", "LogDriver", "VolumePolicies"];
const DURATIONS: [&str; 8] =
    ["Delay", "Monitor", "Window", "StopGracePeriod", "Interval", "Timeout", "StartPeriod", "StartInterval"];

/// Lists the changed fields, like `ContainerSpec.Image: web:1 -> web:2`.
pub fn differences(before: &skep_model::ServiceSpec, after: &skep_model::ServiceSpec) -> Vec<String> {
    let mut found = Vec::new();
    describe("", &value(before), &value(after), &mut found);
    found
}

/// The first differences in one line. People pass these on, so they show nothing that may be a password.
pub fn change_summary(before: &skep_model::ServiceSpec, after: &skep_model::ServiceSpec) -> String {
    let mut found = Vec::new();
    let [before_shown, after_shown] = [before, after].map(|spec| with_units(value(&without_passwords(spec))));
    describe("", &before_shown, &after_shown, &mut found);
    for difference in &mut found {
        if let Some((path, _)) = difference.split_once(": ")
            && path.split('.').any(|key| NAMED_ONLY.contains(&key))
        {
            *difference = format!("{path} changed");
        }
    }
    let variables = |spec: &skep_model::ServiceSpec| {
        spec.task.container.environment.iter().cloned().collect::<BTreeSet<_>>()
    };
    let (old, new) = (variables(before), variables(after));
    let names = old.symmetric_difference(&new).filter_map(|variable| variable.split('=').next());
    found.extend(names.collect::<BTreeSet<_>>().into_iter().map(|name| format!("variable {name}")));
    found.extend(route_changes(before, after));
    let more = found.len().saturating_sub(NAMED_MAX);
    found.truncate(NAMED_MAX);
    if more > 0 {
        found.push(format!("and {more} more"));
    }
    if found.is_empty() { "no visible change".to_owned() } else { found.join(", ") }
}

/// Only names, because a route's headers may hold passwords.
fn route_changes(before: &skep_model::ServiceSpec, after: &skep_model::ServiceSpec) -> Vec<String> {
    let [old, new] = [before, after].map(|spec| spec.routes.iter().map(|route| (route.name(), route)));
    let lines = compare(old, new).into_iter().map(|(name, difference)| match difference {
        Difference { before: None, .. } => format!("route {name} added"),
        Difference { after: None, .. } => format!("route {name} removed"),
        Difference { .. } => format!("route {name} changed"),
    });
    lines.collect()
}

/// Hides what the table of settings hides from the role view, and more, since anybody may get to read a summary.
fn without_passwords(spec: &skep_model::ServiceSpec) -> skep_model::ServiceSpec {
    let mut spec = spec.redacted();
    // The summary lists these two by name.
    spec.task.container.environment.clear();
    spec.routes.clear();
    for mount in &mut spec.task.container.mounts {
        if let MountKind::Volume(volume) = &mut mount.kind {
            volume.options.values_mut().for_each(|option| *option = "********".into());
        }
    }
    spec
}

/// Writes durations, which are nanoseconds in the API, in seconds.
fn with_units(value: Value) -> Value {
    let Value::Object(fields) = value else { return value };
    let shown = fields.into_iter().map(|(key, value)| {
        match value.as_u64().filter(|_| DURATIONS.contains(&key.as_str())) {
            Some(nanos) => (key, format!("{}s", Duration::from_nanos(nanos).as_secs_f64()).into()),
            None => (key, with_units(value)),
        }
    });
    Value::Object(shown.collect())
}

fn value(spec: &skep_model::ServiceSpec) -> Value {
    serde_json::to_value(ServiceSpec::from(spec)).unwrap_or_default()
}

fn describe(path: &str, before: &Value, after: &Value, found: &mut Vec<String>) {
    if before == after {
        return;
    }
    if let (Value::Object(one), Value::Object(other)) = (before, after) {
        for (key, Difference { before, after }) in compare(one, other) {
            let below = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
            describe(&below, before.unwrap_or(&Value::Null), after.unwrap_or(&Value::Null), found);
        }
        return;
    }
    let path = path.strip_prefix("TaskTemplate.").unwrap_or(path);
    let (before, after) = (text_of(before), text_of(after));
    let same = before.chars().zip(after.chars()).take_while(|(one, other)| one == other).count();
    found.push(format!("{path}: {} -> {}", cut(&before, same), cut(&after, same)));
}

fn text_of(value: &Value) -> String {
    match value {
        Value::Null => "nothing".to_owned(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The part of a long text around the first character that changed, so that both sides read differently.
fn cut(text: &str, same: usize) -> String {
    let length = text.chars().count();
    if length <= VALUE_CHARACTERS_MAX {
        return text.to_owned();
    }
    let start = same.saturating_sub(CHARACTERS_BEFORE).min(length - VALUE_CHARACTERS_MAX);
    let middle: String = text.chars().skip(start).take(VALUE_CHARACTERS_MAX).collect();
    let (before, after) = (start > 0, start + VALUE_CHARACTERS_MAX < length);
    format!("{}{middle}{}", if before { "..." } else { "" }, if after { "..." } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_differs_is_named() {
        let mut before = skep_model::ServiceSpec { name: "web".into(), ..Default::default() };
        before.task.container.image = "web:1".into();
        let mut after = before.clone();
        assert_eq!(change_summary(&before, &after), "no visible change");
        after.task.container.image = "web:2".into();
        after.labels.insert("a".into(), "b".into());
        assert_eq!(
            change_summary(&before, &after),
            "Labels.a: nothing -> b, ContainerSpec.Image: web:1 -> web:2"
        );
    }

    #[test]
    fn durations_have_a_unit() {
        let before = skep_model::ServiceSpec::default();
        let mut after = before.clone();
        after.task.restart.delay = Duration::from_millis(1500);
        assert_eq!(change_summary(&before, &after), "RestartPolicy.Delay: 5s -> 1.5s");
    }

    #[test]
    fn values_of_variables_are_not_shown() {
        let with = |password: &str| {
            let mut spec = skep_model::ServiceSpec::default();
            spec.task.container.environment = vec!["A=1".into(), format!("PASSWORD={password}")];
            spec
        };
        assert_eq!(change_summary(&with("one"), &with("two")), "variable PASSWORD");
    }

    #[test]
    fn routes_are_named_without_their_settings() {
        let with = |routes: [(&str, u16); 3]| {
            let route = |(host, port): (&str, u16)| skep_model::Route {
                host: host.into(),
                port,
                ..Default::default()
            };
            skep_model::ServiceSpec { routes: routes.map(route).into(), ..Default::default() }
        };
        let (before, after) = (with([("a", 1), ("b", 1), ("c", 1)]), with([("b", 1), ("c", 2), ("d", 1)]));
        assert_eq!(change_summary(&before, &after), "route a removed, route c changed, route d added");
    }

    #[test]
    fn a_long_value_is_cut_around_its_change() {
        let long = |word: &str| format!("{}{word}{}", "a".repeat(100), "z".repeat(100));
        let reported = |word: &str| cut(&long(word), 100);
        assert_eq!(reported("one"), format!("...{}one{}...", "a".repeat(20), "z".repeat(37)));
        assert_eq!(reported("two"), format!("...{}two{}...", "a".repeat(20), "z".repeat(37)));
        assert_eq!(cut("short", 3), "short");
        assert!(cut(&long("x"), 201).ends_with('z'));
    }

    #[test]
    fn options_of_logging_and_commands_of_backups_are_not_shown() {
        let with = |password: &str| {
            let json = serde_json::json!({
                "TaskTemplate": {"ContainerSpec": {"Image": "db"}, "LogDriver": {"Name": "syslog", "Options": {"tag": password}}},
                "VolumePolicies": [{"Backup": {"Command": ["dump", password]}}],
            });
            serde_json::from_value::<ServiceSpec>(json).unwrap().try_into().unwrap()
        };
        assert_eq!(
            change_summary(&with("one"), &with("two")),
            "LogDriver.Options.tag changed, VolumePolicies changed"
        );
    }
}
