//! Converts the `x-skep` of a volume, and the `backup` of a service or stack.

use skep_model::units::parse_duration;
use skep_model::{BackupPolicy, Schedule, ServiceSpec, VolumePolicy, check_volume_policy};

use super::release::short_form;
use crate::caller::Dialect;
use crate::keys::EXTENSION;
use crate::reader::{Diagnostics, Field};

const WORDS: [&str; 5] = ["hourly", "daily", "weekly", "monthly", "yearly"];

/// The policy for the volume with this name; none if it asks for nothing, or is wrong.
pub(super) fn volume_policy(field: &Field<'_>, name: &str, out: &mut Diagnostics) -> Option<VolumePolicy> {
    let (mut policy, before) = (VolumePolicy::default(), out.all.len());
    for entry in field.entries(out).iter().filter(|entry| !entry.node.is_null()) {
        match entry.key {
            "backup" => policy.backup = Some(Box::new(backup(entry, out))),
            "copies" => {
                policy.copies = entry.number(out).map_or(0, |count| count.try_into().unwrap_or(u32::MAX))
            }
            "every" => policy.every = entry.parsed(out, parse_duration),
            "failover" => policy.auto_failover = entry.parsed(out, is_automatic).unwrap_or_default(),
            "max_loss" => policy.max_loss = entry.parsed(out, parse_duration),
            "freeze_limit" => policy.freeze_limit = entry.parsed(out, parse_duration),
            _ => {}
        }
    }
    if out.all.len() > before || policy == VolumePolicy::default() {
        return None;
    }
    check_volume_policy(&policy).map_err(|reason| field.refuse(out, reason)).ok()?;
    Some(VolumePolicy { volume: name.to_owned(), ..policy })
}

/// Gives each service its own `backup`, or else that of the file.
pub(super) fn add_backups(
    root: &Field<'_>,
    services: &mut [(&Field<'_>, ServiceSpec)],
    out: &mut Diagnostics,
) {
    let mut of_stack = None;
    if let Some(field) = backup_key(root) {
        of_stack = for_all_data(&field, out);
        refuse_before(&field, out);
    }
    for (field, spec) in services {
        let policy = backup_key(field).map_or_else(|| of_stack.clone(), |own| for_all_data(&own, out));
        spec.volume_policies.extend(policy);
    }
}

/// For the `backup` at the top of a file.
pub(crate) fn refuse_before(backup: &Field<'_>, out: &mut Diagnostics) {
    if backup.node.entry("before").is_some() {
        backup.refuse(
            out,
            "'before' would run in every service: put it below the x-skep of a service or volume",
        );
    }
}

/// Whoever reads the other keys reports what is wrong with the mappings around it.
fn backup_key<'a>(owner: &Field<'a>) -> Option<Field<'a>> {
    let inner = |field: &Field<'a>, key: &str| {
        field.entries(&mut Diagnostics::default()).into_iter().find(|it| it.key == key)
    };
    inner(&inner(owner, EXTENSION)?, "backup").filter(|field| !field.node.is_null())
}

/// None if it says `none`, or is wrong.
fn for_all_data(field: &Field<'_>, out: &mut Diagnostics) -> Option<VolumePolicy> {
    if !field.is_mapping() && field.word(out)? == "none" {
        return None;
    }
    let backup = Some(Box::new(backup(field, out)));
    let policy = VolumePolicy { volume: VolumePolicy::ALL_DATA.into(), backup, ..VolumePolicy::default() };
    check_volume_policy(&policy).map_err(|reason| field.refuse(out, reason)).ok()?;
    Some(policy)
}

fn is_automatic(word: &str) -> Result<bool, String> {
    match word {
        "auto" | "manual" => Ok(word == "auto"),
        _ => Err(format!("'{word}' is not known: use auto or manual")),
    }
}

fn backup(field: &Field<'_>, out: &mut Diagnostics) -> BackupPolicy {
    let (mut backup, mut line) = (BackupPolicy::default(), None);
    if !field.is_mapping() {
        line = field.word(out);
    }
    for entry in if field.is_mapping() { field.entries(out) } else { Vec::new() } {
        match entry.key {
            "schedule" => line = entry.word(out),
            "to" => backup.target = entry.text(out).unwrap_or_default(),
            "keep" => {
                let keep = entry.word(out).map_or(Ok(backup.keep), |text| text.parse());
                backup.keep = keep.map_err(|reason: String| entry.refuse(out, reason)).unwrap_or_default();
            }
            "before" => backup.before = entry.command(Dialect::Stack, out),
            "command" => {
                backup.command = entry.command(Dialect::Stack, out);
                if backup.command.is_empty() {
                    entry.refuse(out, "is empty: give a command, or remove the key to back up the files");
                }
            }
            _ => {}
        }
    }
    let line = line.unwrap_or_else(|| "daily".into());
    let is_word = line.split_whitespace().next().is_some_and(|first| WORDS.contains(&first));
    let Schedule { cron, zone, .. } =
        short_form(&if is_word { format!("@{}", line.trim_start()) } else { line });
    BackupPolicy { cron, zone, ..backup }
}
