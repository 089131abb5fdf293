//! Reads backup targets from this machine, without a daemon.

use skep_backup::{Address, Error, Target, TargetKey};
use skep_client::Failure;
use skep_rest::{BackupRepository, BackupTargetCreate};

use crate::DaemonCode;

/// The repositories of one volume, or all.
pub(super) async fn repositories(
    target: &BackupTargetCreate,
    key: &str,
    volume: Option<String>,
) -> Result<Vec<BackupRepository>, Failure> {
    let list = DaemonCode::get()?.repositories;
    let all = read_target(target, key, move |place, key| list(place, key, &volume.unwrap_or_default()));
    Ok(all.await?.into_iter().map(|own| BackupRepository { target: target.url.clone(), ..own }).collect())
}

pub(crate) async fn read_target<T: Send + 'static>(
    target: &BackupTargetCreate,
    key: &str,
    read: impl FnOnce(&Target, &TargetKey) -> Result<T, Error> + Send + 'static,
) -> Result<T, Failure> {
    let (address, key, runtime) =
        (address(target), key.parse::<TargetKey>(), tokio::runtime::Handle::current());
    let read = tokio::task::spawn_blocking(move || {
        let (target, key) = (address.connect(runtime)?, key?);
        target.check_key(&key)?;
        read(&target, &key)
    });
    read.await
        .map_err(Error::other)
        .flatten()
        .map_err(|error| Failure::operation("reading the backups", error))
}

pub(super) fn check_url(target: &BackupTargetCreate) -> Result<(), Failure> {
    address(target).location().map(drop).map_err(|error| Failure::Invalid(error.to_string()))
}

fn address(target: &BackupTargetCreate) -> Address {
    let BackupTargetCreate { url, region, access_key, secret_key, session_token, .. } = target.clone();
    Address { url, region, access_key, secret_key, session_token }
}
