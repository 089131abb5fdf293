//! Finds and deletes tracked UDP flows that would still use old routes.

use skep_model::{EndpointTable, Protocol};

use super::Host;
use super::services::{Key, Part};
use crate::conntrack::{Stale, forget};

impl Host {
    /// The flows that a change of the table makes stale. `before` contains the changed services in their
    /// former state; `parts` are the new parts of the plans, which the tables do not contain yet.
    pub(super) fn stale(&self, before: &EndpointTable, parts: &[Part]) -> Stale {
        // A local task that is being drained answers until it is detached.
        let local = self.local();
        let backends = before.services.iter().flat_map(|service| &service.backends);
        let addresses = backends.flat_map(|backend| backend.addresses.iter()).map(|(_, address)| *address);
        let gone = addresses.filter(|it| !self.owners.has(*it) && !local.contains(it));
        let address_pairs = self.address_pairs();
        let mut stale = Stale {
            targets: gone.flat_map(|address| address_pairs.both(address)).collect(),
            ..Stale::default()
        };
        for (table, part) in self.tables.iter().zip(parts) {
            for key in part.plan.keys().filter(|key| !table.plan.contains(*key)) {
                match key {
                    Key::Vip(vip) => {
                        stale.vips.insert(vip);
                    }
                    Key::Port(Protocol::Udp, port, _) => {
                        stale.ports.insert((table.family, port));
                    }
                    Key::Port(Protocol::Tcp, ..) => {}
                }
            }
        }
        stale
    }

    /// Whether there are stale flows to delete.
    pub(super) fn has_stale(&self) -> bool {
        !self.stale.is_empty()
    }

    /// Deletes stale flows. A failure is only logged: UDP clients then lose their packets until they pause.
    pub(super) fn forget_stale(&mut self) {
        match forget(&mut self.filter, &std::mem::take(&mut self.stale)) {
            Ok(0) => {}
            Ok(count) => tracing::debug!(count, "forgot stale UDP flows"),
            Err(error) => tracing::warn!(%error, "cannot forget stale UDP flows"),
        }
    }
}
