//! Runs cargo from within a test.

use std::process::Command;

/// A cargo command without the variables that cargo sets for tests, such as `CARGO_PKG_NAME`. With these
/// variables, `ring` and everything that depends on it would be rebuilt each time.
pub fn cargo() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    let names = std::env::vars_os().map(|(name, _)| name);
    let reported = |name: &std::ffi::OsString| {
        let name = name.to_string_lossy();
        name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")
    };
    names.filter(reported).for_each(|name| {
        command.env_remove(name);
    });
    command
}
