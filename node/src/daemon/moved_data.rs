//! Refuses another data directory while containers still write to the former one. Those writes would be gone at their next start.

use std::fs;
use std::path::Path;

use crate::DaemonError;

/// `instance` is made from the daemon's directories. A keeper has that of the daemon which started it in its arguments.
pub(super) fn refuse_moved_data(exec_root: &Path, instance: &str) -> Result<(), DaemonError> {
    let Ok(pid) = fs::read_to_string(exec_root.join("keeper.pid")) else { return Ok(()) };
    let pid = pid.trim();
    let line = fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let value_of = |flag| line.split('\0').skip_while(|word| *word != flag).nth(1);
    // The file may have outlasted its process.
    let is_our_keeper =
        value_of("--socket").is_some_and(|socket| Path::new(socket).parent() == Some(exec_root));
    if !is_our_keeper || value_of("--cgroup-parent").is_none_or(|group| group.ends_with(instance)) {
        return Ok(());
    }
    Err(DaemonError::Option(format!(
        "the data directory has changed, but the containers of the former one still run (process {pid} keeps them). Go back to that \
         directory, and follow \"Move the data directory\" in docs/daemon.md"
    )))
}
