//! Verifies the targets that have a schedule for it, and those in which a restore has found damage.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{BackupTarget, OperationKind, Timestamp};
use skep_runtime::Env;
use skep_store::{StoreWriter, View};

use super::swarm::changed;
use super::{Vault, Verification};
use crate::controlapi::{ControlApi, ControlError};

const DAY: Duration = Duration::from_secs(24 * 3600);
/// The longest time between two looks at the clock.
const PAUSE: Duration = Duration::from_secs(300);

/// Runs until it is dropped. Only the leader runs it.
pub(crate) async fn keep_verifying(env: &Env, writer: &StoreWriter, vault: &dyn Vault) {
    let mut examined = BTreeSet::new();
    loop {
        let view = writer.view();
        let has_new_damage =
            |target: &&Arc<BackupTarget>| failed_restores(&view, target).any(|id| !examined.contains(&id));
        let next =
            view.backup_targets().find(|target| is_due(target, env.now()) || has_new_damage(target)).cloned();
        if let Some(target) = &next {
            examined.extend(failed_restores(&view, target));
        }
        let seen = view.version();
        drop(view);
        let Some(target) = next else {
            let _ = env.timeout(PAUSE, changed(writer, seen)).await;
            continue;
        };
        if let Err(error) = Box::pin(verify(env, writer, vault, &target)).await {
            tracing::warn!(%error, "the result of a verification could not be written");
            env.sleep(PAUSE).await;
        }
    }
}

/// One that has failed is repeated after a day.
fn is_due(target: &BackupTarget, now: Timestamp) -> bool {
    let days = if target.verified.failures > 0 { 1 } else { target.verify_days };
    target.verify_days > 0 && !target.paused && now.since(target.verified.tried_at) >= DAY * days
}

/// The ids of the restores that have found damage in this target. A node that restores may only read, so it cannot mark the damage.
/// Without marks, the next backup would build on it.
fn failed_restores(view: &View, target: &BackupTarget) -> impl Iterator<Item = u64> {
    view.volume_groups().filter_map(|group| {
        let last = group.operation.as_ref()?;
        let has_failed = last.kind == OperationKind::Restore && !last.error.is_empty();
        let has_found_damage = target.verified.failures > 0 && target.verified.tried_at == last.ended_at;
        (has_failed && has_found_damage && !target.paused).then_some(last.id)
    })
}

async fn verify(
    env: &Env,
    writer: &StoreWriter,
    vault: &dyn Vault,
    target: &BackupTarget,
) -> Result<(), ControlError> {
    let (control, name, began) = (ControlApi::new(env.clone(), writer.clone()), &target.name, env.now());
    let all = match vault.verify(target).await {
        Ok(found) => with_missing(&writer.view(), name, began, found),
        Err(error) => return control.note_verified(name, &error).await,
    };
    for (path, found) in &all {
        control.note_repository(name, path, began, found).await?;
    }
    let first = all
        .iter()
        .find(|(_, found)| !found.error.is_empty())
        .map(|(path, found)| format!("{path}: {}", found.error));
    control.note_verified(name, &first.unwrap_or_default()).await
}

/// Adds an error for each backup that is missing. Backups that were made since it `began` need not have been found.
fn with_missing(view: &View, target: &str, began: Timestamp, mut all: Verification) -> Verification {
    let volumes = view.volume_groups().flat_map(|group| &group.volumes);
    for volume in volumes.filter(|it| it.backup.target == target && it.backup.tried_at < began) {
        let found = all.entry(volume.repository()).or_default();
        if found.error.is_empty() {
            found.error = volume.backup.missing_from(&found.intact).unwrap_or_default();
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_verification_follows_its_schedule_and_comes_sooner_after_a_failure() {
        let day = |number: u32| Timestamp::NEVER.plus(DAY * number);
        let next = |target: &BackupTarget| (100..200).find(|number| is_due(target, day(*number)));
        let mut target = BackupTarget::new("s3", "/backups");
        assert_eq!(next(&target), None);
        target.verify_days = 7;
        assert_eq!(next(&target), Some(100));
        for (error, wanted) in [("", 107), ("damaged", 101)] {
            target.verified.ended("s3", day(100), error, day(100));
            assert_eq!(next(&target), Some(wanted));
        }
        target.paused = true;
        assert_eq!(next(&target), None);
    }
}
