//! Saves the swarm's own state to each target, so that the target and its key are enough to bring everything back.

use std::time::Duration;

use skep_model::{BackupTarget, Change, Kind, Timestamp, Transaction};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::Vault;
use crate::controlapi::ControlApi;

/// The longest time between two backups.
const PERIOD: Duration = Duration::from_secs(24 * 3600);
/// The shortest one, while users change things.
const PAUSE: Duration = Duration::from_secs(300);

/// Runs until it is dropped. Only the leader runs it.
pub(crate) async fn keep_saving(env: &Env, writer: &StoreWriter, vault: &dyn Vault) {
    loop {
        let (view, now) = (writer.view(), env.now());
        let targets = view.backup_targets().filter(|target| !target.paused);
        let next = targets.map(|target| (due(&view, target, now), target.clone())).min_by_key(|own| own.0);
        let seen = view.version();
        drop(view);
        match next {
            Some((at, target)) if at <= now => {
                if let Err(error) = save(env, writer, vault, &target).await {
                    tracing::warn!(%error, "the result of the swarm's backup could not be written");
                    env.sleep(Duration::from_secs(1)).await;
                }
            }
            Some((at, _)) => drop(env.timeout(at.since(now).min(PAUSE), changed(writer, seen)).await),
            None => changed(writer, seen).await,
        }
    }
}

pub(super) async fn changed(writer: &StoreWriter, seen: u64) {
    let mut signal = 0;
    while [Kind::BackupTarget, Kind::VolumeGroup].iter().all(|kind| writer.view().changed_at(*kind) <= seen) {
        signal = writer.store().version().changed(signal).await.0;
    }
}

/// When the next backup is due. The state must know where each volume and its backups are, so it follows those changes at
/// once.
fn due(view: &View, target: &BackupTarget, now: Timestamp) -> Timestamp {
    let (state, last) = (&target.swarm, target.swarm.succeeded_at);
    let volumes = view.volume_groups().flat_map(|group| &group.volumes).map(|volume| &volume.backup);
    let saved = volumes.filter(|own| own.target == target.name && own.failures == 0).map(|own| own.tried_at);
    let moved =
        view.volume_groups().filter_map(|group| group.operation.as_ref()).filter(|own| own.error.is_empty());
    let mut changes = saved.chain(moved.map(|own| own.ended_at));
    let services = view.services().map(|it| it.meta.updated_at);
    let contents =
        view.secrets().map(|it| it.meta.updated_at).chain(view.configs().map(|it| it.meta.updated_at));
    if !state.requested.is_empty() || state.tried_at.since(now) > PAUSE {
        now
    } else if let Some(retry) = state.retry_at() {
        retry
    } else if changes.any(|at| (last..=now).contains(&at)) {
        now
    } else if services.chain(contents).any(|at| at > last) {
        last.plus(PAUSE)
    } else {
        last.plus(PERIOD)
    }
}

async fn save(
    env: &Env,
    writer: &StoreWriter,
    vault: &dyn Vault,
    target: &BackupTarget,
) -> Result<(), WriteError> {
    let at = env.now();
    let (state, images) = (
        ControlApi::new(env.clone(), writer.clone()).backup(),
        crate::dispatcher::needed_images(&writer.view()),
    );
    let cluster = writer.view().cluster().cloned();
    let saved = match (state, cluster) {
        (Ok(state), Some(cluster)) => vault.save_swarm(target, &cluster, state, images).await,
        (Ok(_), None) => Err("the swarm has no state yet".to_owned()),
        (Err(error), _) => Err(error.to_string()),
    };
    let error = saved.err().unwrap_or_default();
    if !error.is_empty() {
        tracing::warn!(target = target.name, error, "the swarm's state could not be saved");
    }
    let noted = |view: &View| {
        let mut next = BackupTarget::clone(view.backup_target(&target.name)?);
        next.swarm.ended(&target.name, at, &error, env.now());
        // A request that came meanwhile gets a backup of its own.
        if next.swarm.requested == target.swarm.requested {
            next.swarm.requested.clear();
        }
        Some(Change::Update(next.into()))
    };
    writer.change(|view| Ok((Transaction { changes: noted(view).into_iter().collect() }, ()))).await
}
