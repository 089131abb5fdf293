//! Where this user's settings and caches are.

use std::env;
use std::path::PathBuf;

/// The directory for Skep's own settings, which need not exist. `None` if the user has no home directory.
pub fn config_directory() -> Option<PathBuf> {
    own_directory("XDG_CONFIG_HOME", ".config")
}

/// The same for files that may be deleted at any time.
pub fn cache_directory() -> Option<PathBuf> {
    own_directory("XDG_CACHE_HOME", ".cache")
}

fn own_directory(variable: &str, in_home: &str) -> Option<PathBuf> {
    let named = |name: &str| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let dir = named(variable).or_else(|| named("HOME").map(|home| home.join(in_home)));
    dir.map(|dir| dir.join("skep"))
}
