//! Names what a deployment undoes or reaches beyond its file: changes by hand, rotations, and services that it leaves out.

use std::collections::BTreeSet;

use skep_manager::StackDeployed;
use skep_manager::intent::Decision;
use skep_model::ContentObject;
use skep_store::View;

use super::steps::{StackServices, by_hand, service, with_names};

pub fn side_effects(decision: &Decision<StackDeployed>, stack: &str) -> Vec<String> {
    let Decision { before, after, outcome: done, .. } = decision;
    let last = before.stack_revisions(stack).rfind(|record| record.cause.sets_whole_stack());
    let deployed = last.map_or_else(StackServices::none, |record| StackServices::of(before, record));
    let mut warnings = Vec::new();
    for name in &done.updated {
        let Some((old, new)) = before.service_named(name).zip(after.service_named(name)) else { continue };
        let old_spec = with_names(before, &old.spec);
        let mut step =
            service(before, name, Some(&old_spec), Some(&with_names(after, &new.spec_after_success())));
        by_hand(before, &mut step, deployed.get(name), Some(&old_spec));
        let mut undone = BTreeSet::new();
        for change in step.changes.iter().filter(|it| it.by_hand && it.item != skep_model::STOPPED_LABEL) {
            undone.insert(match (change.field.as_str(), &change.before, &change.after) {
                ("deploy.replicas", Some(from), Some(to)) => format!("replicas {from} -> {to}"),
                (field, ..) => format!("{field} {}", change.item).trim_end().to_owned(),
            });
        }
        if !undone.is_empty() {
            let undone = Vec::from_iter(undone).join(", ");
            warnings.push(format!("service {name}: This undoes a change made by hand: {undone}."));
        }
    }
    warnings.extend(updated_for_contents(before, after, done));
    for name in &done.secrets.updated {
        let undone = before.secret_named(name).and_then(|old| undone_rotation("secret", old));
        warnings.extend(undone.map(|danger| format!("secret {name}: {danger}")));
    }
    for name in &done.configs.updated {
        let undone = before.config_named(name).and_then(|old| undone_rotation("config", old));
        warnings.extend(undone.map(|danger| format!("config {name}: {danger}")));
    }
    warnings
}

/// A secret or config has one content for the whole stack, so its change also reaches the services that a deployment leaves out.
fn updated_for_contents(before: &View, after: &View, done: &StackDeployed) -> Vec<String> {
    let contents = |view: &View, name: &str| {
        view.service_named(name).map(|service| Vec::from_iter(service.spec.contents()))
    };
    let updated = done.kept.iter().filter(|name| contents(before, name) != contents(after, name));
    updated
        .map(|name| {
            format!("service {name}: It is updated too, because one of its secrets or configs has changed.")
        })
        .collect()
}

/// The danger of giving a secret or config new content.
pub(super) fn undone_rotation<I>(kind: &str, old: &ContentObject<I>) -> Option<String> {
    (old.last_rotation() == old.latest())
        .then(|| format!("Its file replaces the content that skep {kind} update has set."))
}
