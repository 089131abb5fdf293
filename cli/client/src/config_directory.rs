//! Where this user's settings are.

use std::env;
use std::path::PathBuf;

/// The directory for Skep's own settings, which need not exist. `None` if the user has no home directory.
pub fn config_directory() -> Option<PathBuf> {
    let named = |name: &str| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let dir = named("XDG_CONFIG_HOME").or_else(|| named("HOME").map(|home| home.join(".config")));
    dir.map(|dir| dir.join("skep"))
}
