//! Compares two specs of a service, and marks the differences that the rules find risky.

use skep_manager::intent::rules::risky_settings;
use skep_model::ServiceSpec;
use skep_rest::{Setting, SettingChange};
use skep_store::View;

use super::compare::compare;
use super::settings::settings;

/// The settings that differ, dangerous ones first. `before` is none for a new service. The view says which volumes exist.
pub fn changes(view: &View, before: Option<&ServiceSpec>, after: &ServiceSpec) -> Vec<SettingChange> {
    let old = before.map(settings).unwrap_or_default();
    let new = settings(after);
    let differences = compare(by_key(&old), by_key(&new));
    let removed = old.iter().filter(|setting| {
        differences.get(&key(setting)).is_some_and(|difference| difference.after.is_none())
    });
    let mut found = Vec::new();
    // A plan lists its changes in the order of the settings, not in that of their keys.
    for setting in new.iter().chain(removed) {
        let Some(difference) = differences.get(&key(setting)) else { continue };
        found.push(SettingChange {
            field: setting.field.clone(),
            item: setting.item.clone(),
            before: difference.before.map(str::to_owned),
            after: difference.after.map(str::to_owned),
            sensitive: setting.sensitive,
            ..SettingChange::default()
        });
    }
    for risk in risky_settings(view, before, after) {
        // A part of the setting may be all that differs.
        let of_item = found
            .iter_mut()
            .filter(|change| change.item == risk.item && change.field.starts_with(risk.field));
        if let Some(change) = of_item.min_by_key(|change| change.field.len()) {
            change.danger = risk.consequence;
        }
    }
    found.sort_by_key(|change| change.danger.is_empty());
    found
}

fn key(setting: &Setting) -> (&str, &str) {
    (&setting.field, &setting.item)
}

fn by_key(settings: &[Setting]) -> impl Iterator<Item = ((&str, &str), &str)> {
    settings.iter().map(|setting| (key(setting), setting.value.as_str()))
}
