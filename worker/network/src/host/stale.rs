//! Finds and deletes tracked UDP flows that would still use old routes.

use skep_model::{EndpointTable, Protocol};

use super::Host;
use super::services::Key;
use crate::kernel::conntrack::{StaleFlows, forget};
use crate::kernel::family::Family;

/// The flows that began while these virtual addresses and ports led nowhere.
pub(super) fn leading_anew(family: Family, keys: impl Iterator<Item = Key>) -> StaleFlows {
    let mut stale = StaleFlows::default();
    for key in keys {
        match key {
            Key::Vip(vip) => {
                stale.vips.insert(vip);
            }
            Key::Port(Protocol::Udp, port, _) => {
                stale.ports.insert((family, port));
            }
            Key::Port(Protocol::Tcp, ..) => {}
        }
    }
    stale
}

impl Host {
    /// Notes the flows to tasks that a change of the table has removed. `before` contains the changed services in their
    /// former state.
    pub(super) fn note_gone_targets(&mut self, before: &EndpointTable) {
        // A local task that is being drained answers until it is detached.
        let local = self.local();
        let backends = before.services.iter().flat_map(|service| &service.backends);
        let addresses = backends.flat_map(|backend| backend.addresses.iter()).map(|(_, address)| *address);
        let gone = addresses.filter(|it| !self.owners.has(*it) && !local.contains(it));
        let address_pairs = self.address_pairs();
        let targets = gone.flat_map(|address| address_pairs.both(address)).collect();
        self.stale.extend(StaleFlows { targets, ..StaleFlows::default() });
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
