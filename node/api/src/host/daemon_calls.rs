//! The interface to what can be done with the daemon itself.

use skep_macros::boxed_async;
use skep_model::Finding;

use crate::host::error::HostError;
use crate::host::host_check::HostCheck;

/// Checks the daemon's host, restarts the daemon, and prepares the host for a shutdown.
#[boxed_async]
pub trait DaemonCalls {
    /// Runs a quick check of this host alone.
    async fn check_host(&self, check: HostCheck) -> Vec<Finding>;

    /// Replaces the daemon by the program that is installed now. Containers keep running. Returns that program's
    /// version; the restart begins after that.
    ///
    /// # Errors
    /// If the installed program does not work, or is older than the daemon. Nothing has changed then.
    async fn daemon_restart(&self) -> Result<String, HostError>;

    /// Moves this node's tasks to other nodes and stops its containers, until the daemon starts again. Returns the
    /// number of containers that ran.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    async fn daemon_drain(&self) -> Result<usize, HostError>;
}
