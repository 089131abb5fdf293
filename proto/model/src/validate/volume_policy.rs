//! Validation of the backups, copies and failover of volumes.

use std::collections::BTreeSet;
use std::time::Duration;

use super::validate_name;
use crate::{BackupPolicy, Invalid, ServiceId, ServiceSpec, Ticks, Timestamp, VolumePolicy, limits};

pub(super) fn validate_volume_policies(spec: &ServiceSpec) -> Result<(), Invalid> {
    let mut seen = BTreeSet::new();
    for policy in &spec.volume_policies {
        let problem = if seen.insert(&policy.volume) {
            misuse(spec, policy).or_else(|| check_volume_policy(policy).err())
        } else {
            Some("it has two policies".to_owned())
        };
        if let Some(reason) = problem {
            let subject =
                if policy.is_for_all_data() { "backup".into() } else { format!("volume {}", policy.volume) };
            return Err(Invalid::new("volume_policies", format!("{subject}: {reason}")));
        }
    }
    Ok(())
}

/// Why the policy does not fit the way in which the service mounts the volume.
fn misuse(spec: &ServiceSpec, policy: &VolumePolicy) -> Option<String> {
    if policy.is_for_all_data() {
        return None;
    }
    let Some((_, volume)) = spec.named_volumes().find(|(_, volume)| volume.name == policy.volume) else {
        return Some("the service does not mount it".into());
    };
    let is_copied = policy.backup.is_some() || policy.copies > 0;
    let reason = if spec.mode.is_global() {
        "a global service has another volume on each node, so it cannot have backups, copies or failover"
    } else if spec.expand_for_slot(ServiceId::new(0), 1, &volume.name).is_none() {
        "its name depends on the node or the task, so it cannot have backups, copies or failover"
    } else if volume.is_directory() && (policy.copies > 0 || (is_copied && spec.is_leased())) {
        "it is a directory of the host, so it can have no copies, and backups only without 'failover: auto'"
    } else if !volume.options.is_empty() && !volume.is_directory() && is_copied {
        "it has driver options, so its data is not on the node: only 'failover: auto' is possible"
    } else if volume.options.is_empty() && policy.auto_failover && policy.copies == 0 {
        "'failover: auto' needs a copy to start from: add 'copies: 1'"
    } else {
        return None;
    };
    Some(reason.into())
}

/// Checks the values of a policy.
///
/// # Errors
/// What is wrong, for users.
pub fn check_volume_policy(policy: &VolumePolicy) -> Result<(), String> {
    let period = policy.copy_period();
    let is_outside = |time: Duration, least, most| !(least..=most).contains(&time);
    if policy.is_for_all_data() && (policy.copies > 0 || policy.auto_failover) {
        return Err("'copies' and 'failover' belong to one volume: put them below its x-skep".into());
    }
    if policy.is_for_all_data() && policy.backup.as_ref().is_some_and(|backup| !backup.command.is_empty()) {
        return Err("'command' belongs to one volume: put it below that volume's x-skep".into());
    }
    if policy.copies > limits::VOLUME_COPIES_MAX {
        return Err(format!("it can have at most {} copies", limits::VOLUME_COPIES_MAX));
    }
    if policy.copies == 0 && (policy.every.is_some() || policy.max_loss.is_some()) {
        return Err("'every' and 'max_loss' are about copies: add 'copies: 1'".into());
    }
    if is_outside(period, limits::SCHEDULE_PERIOD_MIN, limits::SCHEDULE_PERIOD_MAX) {
        return Err("'every' takes a duration from 1s to 8760h".into());
    }
    if policy.max_loss.is_some_and(|loss| loss <= period) {
        return Err("'max_loss' must be longer than the time between two copies ('every')".into());
    }
    if policy
        .freeze_limit
        .is_some_and(|limit| is_outside(limit, Duration::from_millis(1), limits::FREEZE_MAX))
    {
        return Err(format!("'freeze_limit' takes a duration from 1ms to {}s", limits::FREEZE_MAX.as_secs()));
    }
    if let Some(backup) = &policy.backup {
        check_backup(backup)?;
    }
    Ok(())
}

fn check_backup(backup: &BackupPolicy) -> Result<(), String> {
    if Ticks::of(&backup.schedule()).map_err(|error| error.reason)?.after(Timestamp::NEVER).is_none() {
        return Err(format!("'{}' names a day that does not exist", backup.cron));
    }
    if !backup.target.is_empty() {
        validate_name("to", &backup.target).map_err(|_| {
            format!("'{}' is not the name of a backup target: see \"skep backup target ls\"", backup.target)
        })?;
    }
    if backup.before.iter().chain(&backup.command).any(|word| word.contains('\0')) {
        return Err("'before' and 'command' must not contain a NUL byte".into());
    }
    if !backup.before.is_empty() && !backup.command.is_empty() {
        return Err("'before' prepares a snapshot, and 'command' takes none: use one of them".into());
    }
    if backup.keep.is_empty() { Err("'keep' must keep at least one backup".into()) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Mount, MountKind, ServiceMode, VolumeMount};

    fn error(change: impl FnOnce(&mut ServiceSpec, &mut VolumeMount, &mut VolumePolicy)) -> String {
        let (mut spec, mut volume) =
            (ServiceSpec::default(), VolumeMount { name: "db".into(), ..Default::default() });
        let mut policy = VolumePolicy { volume: "db".into(), copies: 1, ..VolumePolicy::default() };
        change(&mut spec, &mut volume, &mut policy);
        spec.task.container.mounts.push(Mount {
            target: "/d".into(),
            kind: MountKind::Volume(volume),
            read_only: false,
        });
        spec.volume_policies.push(policy);
        validate_volume_policies(&spec).err().map(|error| error.reason).unwrap_or_default()
    }

    #[test]
    fn a_policy_that_could_not_be_kept_is_refused() {
        assert_eq!(error(|_, _, _| {}), "");
        assert!(error(|spec, _, _| spec.mode = ServiceMode::Global).contains("global"));
        assert!(error(|_, _, policy| policy.volume = "other".into()).contains("does not mount"));
        assert!(
            error(|_, _, policy| (policy.copies, policy.auto_failover) = (0, true)).contains("needs a copy")
        );
        assert!(error(|_, _, policy| policy.max_loss = Some(Duration::from_secs(5))).contains("max_loss"));
        assert!(
            error(|_, volume, _| drop(volume.options.insert("type".into(), "nfs".into()))).contains("driver")
        );
        let on_file_server = error(|_, volume, policy| {
            volume.options.insert("type".into(), "nfs".into());
            (policy.copies, policy.auto_failover) = (0, true);
        });
        assert_eq!(on_file_server, "");
    }
}
