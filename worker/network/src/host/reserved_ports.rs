//! Reserves the published ports of this host, so that no other process can take them.

use std::collections::BTreeSet;

use super::port_keeper::PortKeeper;
use super::services::{Key, ServicePlan};
use crate::PortInUse;
use crate::kernel::family::Family;

/// The ports of this host that are reserved for services and containers.
#[derive(Debug, Default)]
pub(super) struct ReservedPorts {
    held: BTreeSet<(Family, Key)>,
    keeper: PortKeeper,
}

impl ReservedPorts {
    /// Reserves the plan's ports of this family. Ports that others use are removed from the plan and
    /// returned.
    pub(super) fn reserve(&mut self, family: Family, plan: &mut ServicePlan) -> Vec<PortInUse> {
        let mut refused = Vec::new();
        let new = |key: &Key| key.is_of(family) && !self.held.contains(&(family, *key));
        for key in plan.keys().filter(new).collect::<Vec<_>>() {
            let Key::Port(_, _, address) = key else { continue };
            match self.keeper.hold(address.unwrap_or(family.unspecified()), family, key) {
                Ok(()) => {
                    self.held.insert((family, key));
                }
                // We hold the port ourselves while it moves from one address to another.
                Err(_) if self.holds(family, key) => {}
                Err(taken) => {
                    plan.remove(key);
                    refused.push(taken);
                }
            }
        }
        refused
    }

    fn holds(&self, family: Family, key: Key) -> bool {
        let Key::Port(protocol, port, _) = key else { return false };
        self.held.iter().any(|(of, held)| *of == family && held.is_port(protocol, port))
    }

    /// Releases the ports that are no longer in the plan.
    pub(super) fn release(&mut self, family: Family, plan: &ServicePlan) {
        let gone = self.held.extract_if(.., |(of, key)| *of == family && !plan.contains(*key));
        self.keeper.release(gone.collect());
    }

    /// Releases all ports.
    pub(super) fn clear(&mut self) {
        self.keeper.release(std::mem::take(&mut self.held).into_iter().collect());
    }
}
