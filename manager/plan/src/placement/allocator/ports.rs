//! Assigns published ports to services.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use skep_model::{GrantKind, PortConfig, PortMode, Protocol, Service, limits};
use skep_store::View;

/// The published ports and the services that they belong to.
pub(super) struct Ports {
    taken: BTreeMap<(Protocol, u16), Vec<(PortConfig, String)>>,
    /// Those that were granted to a stack are not given out as dynamic ones.
    reserved: BTreeSet<u16>,
}

impl Ports {
    pub(super) fn new(view: &View) -> Self {
        let mut taken = BTreeMap::new();
        for service in view.services() {
            for port in service.endpoint.ports.iter().filter(|port| port.mode == PortMode::Ingress) {
                let here: &mut Vec<_> = taken.entry((port.protocol, port.published)).or_default();
                here.push((*port, service.spec.name.clone()));
            }
        }
        let grants = view
            .all_stack_access()
            .flat_map(|access| &access.grants)
            .filter(|grant| grant.kind == GrantKind::Port);
        Self {
            taken,
            reserved: grants.filter_map(|grant| grant.value.trim_end_matches("/udp").parse().ok()).collect(),
        }
    }

    /// Frees the ports that were allocated for a service's older spec. This is done for all services before one
    /// of them gets new ports, because they may swap them.
    pub(super) fn release(&mut self, service: &Service) {
        let name = &service.spec.name;
        for port in &service.endpoint.ports {
            if let Entry::Occupied(mut here) = self.taken.entry((port.protocol, port.published)) {
                here.get_mut().retain(|(_, owner)| owner != name);
                if here.get().is_empty() {
                    here.remove();
                }
            }
        }
    }

    /// Returns the ports of a service whose old ones were released, and fills in dynamic ones. Dynamic ports
    /// that it had stay the same if they are free.
    ///
    /// The error names the service that already has a requested port.
    pub(super) fn assign(
        &mut self,
        service: &Service,
        wanted: &[PortConfig],
    ) -> Result<Vec<PortConfig>, String> {
        let name = &service.spec.name;
        let mut ports = Vec::with_capacity(wanted.len());
        for port in wanted {
            // In host mode the node chooses a port that was left open.
            if port.mode == PortMode::Host {
                ports.push(*port);
                continue;
            }
            let published = match port.published {
                0 => self.dynamic(service, *port)?,
                fixed => fixed,
            };
            let wanted = PortConfig { published, ..*port };
            let here = self.taken.entry((port.protocol, published)).or_default();
            if let Some((_, owner)) =
                here.iter().find(|(other, owner)| owner != name && other.clashes(&wanted))
            {
                return Err(format!(
                    "port {published}/{} is already published by service {owner}",
                    port.protocol
                ));
            }
            here.push((wanted, name.clone()));
            ports.push(wanted);
        }
        Ok(ports)
    }

    fn dynamic(&self, service: &Service, port: PortConfig) -> Result<u16, String> {
        let before = service.endpoint.ports.iter().find(|old| {
            (old.protocol, old.target, old.mode) == (port.protocol, port.target, port.mode)
                && !self.taken.contains_key(&(old.protocol, old.published))
        });
        let range = limits::PUBLISHED_PORT_DYNAMIC_FIRST..=limits::PUBLISHED_PORT_DYNAMIC_LAST;
        let is_free = |number: &u16| {
            !self.taken.contains_key(&(port.protocol, *number)) && !self.reserved.contains(number)
        };
        let free = || range.into_iter().find(is_free);
        before.map(|old| old.published).or_else(free).ok_or_else(|| {
            format!("no {} port of the dynamic range is free for target port {}", port.protocol, port.target)
        })
    }
}
