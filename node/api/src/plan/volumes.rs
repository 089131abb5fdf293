//! What a plan says about the backups and copies of volumes.

use serde_json::Value;
use skep_model::Service;
use skep_rest::{PlanStep, Setting};
use skep_store::View;

use super::units;

/// The settings of one volume's policy, from its JSON.
pub(super) fn policy(policy: &Value) -> Vec<Setting> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let time = |value: &Value| if value.is_null() { String::new() } else { units::number("timeout", value) };
    let backup = &policy["Backup"];
    let values = [
        ("backup", format!("{} {}", text(&backup["Cron"]), text(&backup["Zone"])).trim().to_owned()),
        ("backup.to", text(&backup["Target"])),
        ("backup.keep", text(&backup["Keep"])),
        ("backup.before", backup["Before"].as_array().map(|words| units::command(words)).unwrap_or_default()),
        (
            "copies",
            policy["Copies"].as_u64().filter(|count| *count > 0).map(|it| it.to_string()).unwrap_or_default(),
        ),
        ("every", time(&policy["Every"])),
        ("failover", text(&policy["Failover"])),
        ("max_loss", time(&policy["MaxLoss"])),
        ("freeze_limit", time(&policy["FreezeLimit"])),
    ];
    let set = values.into_iter().filter(|(_, value)| !value.is_empty());
    let item = text(&policy["Volume"]);
    set.map(|(key, value)| Setting {
        field: format!("x-skep.{key}"),
        item: item.clone(),
        value,
        sensitive: false,
    })
    .collect()
}

/// Notes the volumes that the service writes and that exist only once, and backups that have nowhere to go.
pub(super) fn describe(view: &View, service: &Service, step: &mut PlanStep) {
    let spec = &service.spec;
    let written = spec
        .slot_volumes(service.id, 1)
        .into_iter()
        .filter(|it| it.binds && it.writes && !spec.mode.is_global());
    let mut names: Vec<String> = written.map(|volume| volume.name).collect();
    names.sort();
    names.dedup();
    for name in names {
        let policy = spec.volume_policy(service.id, 1, &name);
        let backup = policy.and_then(|policy| policy.backup.as_ref());
        if backup.is_none() && policy.is_none_or(|policy| policy.copies == 0) {
            step.notes
                .push(format!("Volume {name} has neither backups nor copies: it is lost with its node."));
        } else if backup.is_some_and(|backup| view.backup_target(&backup.target).is_none()) {
            step.notes.push(format!(
                "Volume {name} gets no backups until its target exists: see \"skep backup target add\"."
            ));
        }
    }
}
