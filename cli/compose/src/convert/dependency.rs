//! Converts `depends_on`.

use std::collections::BTreeSet;

use skep_model::{Dependency, DependencyCondition, RestartCondition, ServiceSpec};

use crate::caller::Caller;
use crate::keys::nearest;
use crate::reader::{Diagnostics, Field};
use crate::resolve::Profiles;
use crate::yaml::join;

/// Reads `depends_on`. `names` are the sorted keys of all services in the file.
pub(super) fn dependencies(
    field: &Field<'_>,
    caller: Caller<'_>,
    names: &[&str],
    out: &mut Diagnostics,
) -> Vec<Dependency> {
    let mut found = Vec::new();
    for entry in field.entries(out) {
        let mut dependency =
            Dependency { service: caller.full_name(entry.key), required: true, ..Dependency::default() };
        for part in entry.entries(out) {
            match part.key {
                "condition" => {
                    let read = part.parsed(out, |word| word.parse().map_err(|error| format!("{error}")));
                    dependency.condition = read.unwrap_or_default();
                }
                "required" => dependency.required = part.switch(out).unwrap_or(true),
                _ => {}
            }
        }
        if names.binary_search(&entry.key).is_ok() {
            found.push(dependency);
        } else if dependency.required && entry.spend(out, names.len(), 0) {
            missing(&entry, dependency.condition, names, out);
        }
    }
    found
}

/// Reports a required service that is not in the stack. Docker's client deploys a plain list of names without
/// checking it, so what such a list can say is only a warning.
fn missing(entry: &Field<'_>, condition: DependencyCondition, names: &[&str], out: &mut Diagnostics) {
    let fact = format!("there is no service '{}' in the stack", entry.key);
    let hint = nearest(entry.key, names).map(|near| format!(": did you mean '{near}'?"));
    if condition == DependencyCondition::Started && entry.node.entry("required").is_none() {
        entry.warn(out, format!("has no effect: {fact}{}", hint.unwrap_or_default()));
    } else {
        let hint = hint.as_deref().unwrap_or(": add it, or set 'required: false'");
        entry.refuse_key(out, format!("{fact}{hint}"));
    }
}

/// Warns of required services that their profiles leave out. They may be there from an earlier deployment.
pub(super) fn warn_of_inactive(service: &Field<'_>, profiles: &Profiles, out: &mut Diagnostics) {
    for entry in service.node.section("depends_on").iter().filter(|entry| !profiles.is_active(&entry.key)) {
        if entry.value.text_at("required") != Some("false") {
            let message = "is left out by its profile, so tasks wait until it is deployed: set 'required: false' \
                           if they can do without it";
            Field::of(entry, &join(&service.path, "depends_on")).warn(out, message);
        }
    }
}

/// Makes services run once if others wait for them to complete. Swarm's default of always restarting would run them
/// again and again, and they would never count as complete.
pub(super) fn run_awaited_once(services: &mut [(&Field<'_>, ServiceSpec)], out: &mut Diagnostics) {
    let all = services.iter().flat_map(|(_, spec)| &spec.depends_on);
    let awaited = all.filter(|dependency| dependency.condition == DependencyCondition::CompletedSuccessfully);
    let awaited: BTreeSet<String> = awaited.map(|dependency| dependency.service.clone()).collect();
    for (field, spec) in services {
        let restart = &mut spec.task.restart.condition;
        if *restart != RestartCondition::Any || !awaited.contains(&spec.name) {
            continue;
        }
        let policy = field.node.entry("deploy").and_then(|deploy| deploy.value.entry("restart_policy"));
        let policy = policy.map(|entry| &entry.value);
        let stated =
            policy.map_or_else(|| field.node.text_at("restart"), |policy| policy.text_at("condition"));
        if stated.is_some() {
            let message = "another service waits for it to complete, but it is always restarted: set the restart \
                           condition to none or on-failure";
            field.warn(out, message);
        } else if policy.is_some_and(|policy| !policy.is_empty()) {
            // A delay or a number of attempts asks for retries.
            *restart = RestartCondition::OnFailure;
        } else {
            *restart = RestartCondition::None;
        }
    }
}
