//! Locks and unlocks a manager's keys as the swarm requires.

use std::time::Duration;

use skep_identity::{KeyEncryptionKey, MalformedUnlockKey};
use skep_manager::{LockSetting, Locking, RekeyError};
use skep_runtime::Env;
use thiserror::Error;

use super::key_store::{KeyError, KeyStore};

/// Delay before a failed action is repeated.
const RETRY: Duration = Duration::from_secs(2);
/// Timeout of one attempt to get the swarm's present settings.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Error)]
enum FollowError {
    #[error(transparent)]
    Keys(#[from] KeyError),
    #[error(transparent)]
    UnlockKey(#[from] MalformedUnlockKey),
    #[error(transparent)]
    Log(#[from] RekeyError),
}

/// Keeps this manager's keys locked or unlocked as its replica of the swarm's record requires. Runs while the
/// node is a manager.
pub(crate) async fn follow(keys: KeyStore, locking: Locking, env: Env) {
    // While a replica replays its log it shows old settings. Nobody may know an old unlock key any more, so
    // wait until it has caught up.
    while let Err(error) = locking.caught_up(CATCH_UP_TIMEOUT).await {
        tracing::debug!(%error, "cannot tell yet whether this manager's keys must be locked");
        env.sleep(RETRY).await;
    }
    let mut seen = 0;
    loop {
        let wish = locking.changed(seen).await;
        seen = wish.version;
        if let Err(error) = settle(&keys, &locking, &wish).await {
            tracing::warn!(%error, "cannot lock or unlock this manager's keys as the swarm requires; trying again");
            seen = 0;
            env.sleep(RETRY).await;
        }
    }
}

async fn settle(keys: &KeyStore, locking: &Locking, wish: &LockSetting) -> Result<(), FollowError> {
    let wanted = match wish.unlock_key.0.as_str() {
        "" => None,
        _ => Some(KeyEncryptionKey::parse(&wish.unlock_key)?),
    };
    keys.follow(wanted)?;
    // This also completes a change that a crash interrupted.
    if let Some(key) = keys.unfinished_log_key() {
        locking.rekey(key).await?;
        keys.forget_older_log_keys()?;
        tracing::info!("the log is now encrypted with its new key");
    }
    Ok(())
}
