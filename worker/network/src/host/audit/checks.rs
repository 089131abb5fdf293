//! Finds what differs in the kernel, and restores it.

use super::Deviation;
use crate::host::Host;
use crate::host::links;
use crate::host::own_address::own_addresses;
use crate::host::own_table::OwnTable;
use crate::host::ruleset::SETS;
use crate::host::services::Part;
use crate::host::tunnel::{Kind, Tunnel, local_rule_fault, restore_local_rule};
use crate::kernel::family::Family;
use crate::kernel::nft::{Batch, Contents, generation, table_there};
use crate::kernel::sysctl::{self, Sysctls};
use crate::{Address, Result};

impl Host {
    /// Lists what differs. With `repair`, restores it, and reports for each deviation whether that worked.
    pub(crate) fn audit(&mut self, repair: bool) -> Result<Vec<Deviation>> {
        let found = self.deviations()?;
        if !repair || found.is_empty() {
            return Ok(found.into_iter().map(|what| Deviation { what, repaired: false }).collect());
        }
        self.bring_back()?;
        let left = self.deviations()?;
        let deviation = |what: String| Deviation { repaired: !left.contains(&what), what };
        Ok(found.into_iter().map(deviation).collect())
    }

    /// Another program has changed something: with `link`, of the link with this index, which may not be ours.
    pub(crate) fn audit_soon(&mut self, link: Option<u32>) {
        let is_ours =
            |index| self.tunnels.has(index) || self.containers.values().any(|own| own.index == index);
        if link.is_none_or(is_ours) {
            self.audits.soon();
        }
    }

    /// Cancels the audits that nobody has asked for, including one that is already scheduled.
    #[cfg(test)]
    pub(crate) fn suspend_audits(&mut self) {
        self.audits.suspend();
    }

    /// Checks and repairs, and logs what was wrong.
    pub(in crate::host) fn look_after(&mut self) {
        match self.audit(true) {
            Ok(found) => {
                for Deviation { what, repaired } in found {
                    if repaired {
                        tracing::warn!("{what}: another program changed it; restored");
                    } else {
                        tracing::error!("{what}, and it cannot be restored; trying again");
                    }
                }
            }
            Err(error) => tracing::warn!(%error, "cannot check the network's configuration"),
        }
    }

    fn deviations(&mut self) -> Result<Vec<String>> {
        // The network has been closed.
        if self.tables.is_empty() {
            return Ok(Vec::new());
        }
        let wrong = Sysctls::wrong(self.ipv6()).into_iter();
        let setting =
            |(name, value)| format!("the setting {name} is {value}: containers may have no connections");
        let mut found: Vec<String> = wrong.map(setting).collect();
        found.extend(local_rule_fault(&mut self.route)?.map(str::to_owned));
        // The state of a previous daemon is kept until the first table arrives.
        if self.applied.is_none() {
            return Ok(found);
        }
        found.extend(self.table_deviations()?);
        found.extend(self.link_deviations()?);
        for kind in Kind::ALL {
            found.extend(self.tunnel_deviations(kind)?);
            let strict = kind.names().iter().filter(|link| sysctl::checks_sources_strictly(link));
            found.extend(
                strict.map(|link| {
                    format!("rp_filter is strict on {link}: requests from other nodes are dropped")
                }),
            );
        }
        if self.tunnels.seal.is_broken() {
            found.push("the WireGuard process for encrypted networks has ended".to_owned());
        }
        Ok(found)
    }

    fn table_deviations(&mut self) -> Result<Vec<String>> {
        let now = generation(&mut self.filter)?;
        // No table has changed since the last successful check.
        if now.is_some() && now == self.sound_at {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for table in &self.tables {
            // Names the family, to tell the findings of the two tables apart.
            let of = if table.family == Family::V6 { " (IPv6)" } else { "" };
            if !table_there(&mut self.filter, table.name())? {
                found.push(format!("the nft table skep is missing{of}"));
                continue;
            }
            let mut batch = Batch::recording(table.name());
            self.whole(&table.plan, &mut batch);
            let wanted = batch.into_contents();
            let there = Contents::read(&mut self.filter, table.name(), &SETS)?;
            found.extend(wanted.drift(&there).iter().map(|drift| format!("{drift}{of}")));
        }
        // The rules name an address of the host. Nobody has tampered with them if that has changed.
        let before = std::mem::replace(&mut self.own_addresses, own_addresses());
        if before != self.own_addresses && !found.is_empty() {
            self.rebuild_tables()?;
            return Ok(Vec::new());
        }
        self.sound_at = now.filter(|_| found.is_empty());
        Ok(found)
    }

    fn link_deviations(&mut self) -> Result<Vec<String>> {
        let (up, routes) = links::state(&mut self.route)?;
        let mut found = Vec::new();
        for (container, container_link) in &self.containers {
            if !up.contains(&container_link.index) {
                found.push(format!(
                    "the link {} of container {container} is down or gone",
                    container_link.link
                ));
            }
            let addresses = container_link.addresses.iter().flat_map(Address::both);
            let lost = addresses.filter(|address| !routes.contains(&(container_link.index, *address)));
            found.extend(
                lost.map(|address| format!("there is no route to {address} of container {container}")),
            );
        }
        Ok(found)
    }

    fn tunnel_deviations(&mut self, kind: Kind) -> Result<Vec<String>> {
        let mut there = Tunnel::new(kind);
        there.look(&mut self.route)?;
        let device = self.tunnel_plan.device(kind);
        let name = device.or(there.device()).map_or(kind.name(), |device| device.name());
        if there.device() != device {
            let wrong =
                if device.is_none() { "exists but is not needed" } else { "is gone, down or changed" };
            return Ok(vec![format!("the link {name} to other nodes {wrong}")]);
        }
        let wanted = self.tunnel_plan.entries(kind, &self.local());
        let missing = wanted.difference(there.entries()).map(|entry| format!("{entry} is missing on {name}"));
        let strange =
            there.entries().difference(&wanted).map(|entry| format!("{entry} does not belong on {name}"));
        Ok(missing.chain(strange).collect())
    }

    fn rebuild_tables(&mut self) -> Result<()> {
        let part = |table: &OwnTable| Part { keys: None, plan: table.plan.clone() };
        let parts: Vec<_> = self.tables.iter().map(part).collect();
        self.rebuild(&parts)
    }

    /// Restores the intended configuration.
    fn bring_back(&mut self) -> Result<()> {
        self.sysctls.set()?;
        if self.ipv6() {
            self.sysctls.set_ipv6()?;
        }
        restore_local_rule(&mut self.route)?;
        if self.applied.is_none() {
            return Ok(());
        }
        if !self.table_deviations()?.is_empty() {
            self.rebuild_tables()?;
        }
        for container_link in self.containers.values() {
            if let Err(error) =
                links::configure_host(&mut self.route, container_link.index, &container_link.addresses)
            {
                tracing::warn!(%error, link = container_link.link, "cannot restore a container's link");
            }
        }
        for link in
            Kind::ALL.into_iter().flat_map(Kind::names).filter(|link| sysctl::checks_sources_strictly(link))
        {
            sysctl::loosen_source_check(link)?;
        }
        self.tunnels.forget();
        self.extend_tunnel();
        self.trim_tunnel()
    }
}
