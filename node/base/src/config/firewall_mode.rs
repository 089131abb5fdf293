//! Chooses the setting `firewall` if the operator has not.
//!
//! A new host gets `open`. Versions before this setting added no rules to other firewalls, and an upgrade from them
//! must neither open nor close a port. So the default is chosen once, at the first start, and kept in a file.

use std::fs::{self, File};
use std::io::Write;

use skep_engine::{FirewallMode, firewall_mode_after_upgrade};

use super::directories::Directories;
use crate::error::DaemonError;

/// The configured mode, or else this host's default. Call it before the database is opened for the first time.
pub(crate) fn firewall_mode(
    configured: Option<FirewallMode>,
    directories: &Directories,
) -> Result<FirewallMode, DaemonError> {
    let path = directories.firewall();
    let stored = fs::read_to_string(&path).ok().and_then(|text| text.trim().parse().ok());
    if let Some(mode) = configured.or(stored).filter(|_| stored.is_some()) {
        return Ok(mode);
    }
    let database = directories.database();
    let was_used = fs::read_dir(&database).map_err(DaemonError::file("read", &database))?.next().is_some();
    let default = if was_used { firewall_mode_after_upgrade() } else { FirewallMode::Open };
    let store = |mut file: File| writeln!(file, "{default}").and_then(|()| file.sync_all());
    if let Err(error) = File::create(&path).and_then(store) {
        // A daemon must start on a full disk. The next one chooses again.
        tracing::warn!(%error, path = %path.display(), "cannot store the default of the setting \"firewall\"");
    }
    if configured.is_none() && default != FirewallMode::Open {
        tracing::warn!(
            "the setting \"firewall\" starts as {default} on this host, so that the upgrade neither opens nor closes a \
             port; set it to open to let published ports through the host's firewall"
        );
    }
    Ok(configured.unwrap_or(default))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_is_chosen_once_and_the_operators_setting_wins() {
        let home = tempfile::tempdir().unwrap();
        let directories = Directories::open(&home.path().join("data"), &home.path().join("exec")).unwrap();
        let mode = |configured| firewall_mode(configured, &directories).unwrap();
        assert_eq!(mode(Some(FirewallMode::Off)), FirewallMode::Off);
        assert_eq!(fs::read_to_string(directories.firewall()).unwrap(), "open\n");
        fs::write(directories.firewall(), "containers\n").unwrap();
        assert_eq!(
            [mode(None), mode(Some(FirewallMode::Open))],
            [FirewallMode::Containers, FirewallMode::Open]
        );
    }
}
