//! The node's lease: containers that are `leased` run only until a deadline that the daemon keeps moving.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::server::Keeper;
use crate::protocol::{LEASE_EXPIRED, LEASE_MISSING};
use crate::runtime::Runtime;
use crate::time::since_boot;
use crate::{Failure, FailureKind};

/// The lease and the containers that depend on it. An upgrade passes it on in this format.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Lease {
    /// Its end, as time since boot; none if there is no lease.
    pub(super) until: Option<Duration>,
    /// The leased containers that have not ended.
    pub(super) containers: BTreeSet<String>,
}

impl Keeper {
    /// Extends the lease. If it has run out, its containers are killed first.
    pub(super) fn renew_lease(&mut self, until: Duration) {
        self.enforce_lease();
        self.lease.until = self.lease.until.max(Some(until));
        self.enforce_lease();
    }

    /// Refuses the start of a leased container while there is no lease.
    pub(super) fn check_lease(&mut self, id: &str) -> Result<(), Failure> {
        self.enforce_lease();
        match self.lease.until {
            None if self.lease.containers.contains(id) => Err(Failure::state(LEASE_MISSING)),
            _ => Ok(()),
        }
    }

    /// Kills the leased containers that were started, if the lease has run out.
    pub(super) fn enforce_lease(&mut self) {
        if self.lease.until.take_if(|until| *until <= since_boot()).is_none() {
            return;
        }
        for id in &self.lease.containers {
            let Some(container) = self.containers.get_mut(id) else { continue };
            let started = container.starting || container.record.started_ns.is_some();
            let Some(pidfd) = container.pidfd.as_ref().filter(|_| started) else { continue };
            // All processes first: killing the first one thaws the others.
            let _ = self.runtime.kill(&container.handle, pidfd, libc::SIGKILL, true);
            let _ = self.runtime.kill(&container.handle, pidfd, libc::SIGKILL, false);
            container.record.error = Some(Failure::new(FailureKind::Limit, LEASE_EXPIRED));
        }
    }
}
