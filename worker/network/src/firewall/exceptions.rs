//! Keeps our rules in the other firewalls as they should be.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::iptables::{Backend, Filter, OwnRules, limited_ports};
use super::permanent_zone::PermanentZone;
use super::{DetectedFirewalls, FirewallMode, Firewalld};
use crate::{NetworkError, Result};

/// What we have added to other firewalls.
#[derive(Debug)]
pub(crate) struct Exceptions {
    /// For each table: the rules that we last wrote, and how iptables listed them afterwards. It lists rules in
    /// other words than it was given.
    written: BTreeMap<Backend, (OwnRules, OwnRules)>,
    /// Exists while our links are in a zone of firewalld because we put them there, and not the operator.
    zone_mark: PathBuf,
}

impl Exceptions {
    /// `directory` holds what the next daemon must know.
    pub(crate) fn new(directory: &Path) -> Self {
        Self { written: BTreeMap::new(), zone_mark: directory.join("firewalld") }
    }

    /// Adds, moves and removes our rules as the mode and the firewalls' present rules demand. With
    /// [`FirewallMode::Off`] none is left. A failure in one firewall does not keep the others from being updated.
    pub(crate) fn update(&mut self, mode: FirewallMode) -> Result<()> {
        let survey = DetectedFirewalls::take();
        let mut outcome = Ok(());
        let limited = survey.filters.iter().flat_map(|(_, filter)| filter).flat_map(limited_ports).collect();
        for (backend, filter) in survey.filters {
            // A table that iptables cannot read was written with nft. If it is in the way, `skep doctor` says so.
            if let Ok(filter) = filter {
                let wanted = OwnRules::wanted(&filter, backend.family, mode, &limited);
                outcome = outcome.and(self.update_filter(backend, &filter, wanted));
            }
        }
        match survey.firewalld {
            Some(firewalld) => outcome.and(self.update_zone(firewalld, mode)),
            None => outcome,
        }
    }

    fn update_filter(&mut self, backend: Backend, filter: &Filter, wanted: OwnRules) -> Result<()> {
        let as_written =
            |(written, listed): &(OwnRules, OwnRules)| *written == wanted && *listed == filter.own;
        if wanted == filter.own || self.written.get(&backend).is_some_and(as_written) {
            return Ok(());
        }
        self.written.remove(&backend);
        backend.write(&wanted.replacing(&filter.own))?;
        tracing::info!(firewall = %backend, "updated the rules for containers in the host's firewall");
        let listed = backend.read()?.own;
        // Another program may have changed them in between.
        if listed.has_shape_of(&wanted) {
            self.written.insert(backend, (wanted, listed));
        }
        Ok(())
    }

    fn update_zone(&self, firewalld: Firewalld, mode: FirewallMode) -> Result<()> {
        let failure = |action| {
            move |source| NetworkError::File { action, path: self.zone_mark.display().to_string(), source }
        };
        if mode != FirewallMode::Off {
            if firewalld.zone_of_links()?.is_none() {
                fs::write(&self.zone_mark, "").map_err(failure("write"))?;
                firewalld.trust_links()?;
                tracing::info!("added the containers' interfaces to firewalld's zone trusted");
                if let Err(error) = PermanentZone::read().and_then(|zone| zone.add_links()) {
                    tracing::warn!(%error, "cannot make that permanent, so a reload of firewalld interrupts the containers' traffic");
                }
            }
            return Ok(());
        }
        let has_runtime_entry = self.zone_mark.exists();
        let permanent = match PermanentZone::read() {
            Ok(zone) => Some(zone).filter(PermanentZone::has_our_entry),
            Err(error) if has_runtime_entry => return Err(error),
            // An operator who has switched this off may have a firewalld that we cannot call.
            Err(error) => {
                tracing::warn!(%error, "cannot check whether Skep has left sk+ in firewalld's zone trusted");
                None
            }
        };
        if has_runtime_entry || permanent.is_some() {
            firewalld.release_links()?;
        }
        if let Some(zone) = permanent {
            zone.remove_links()?;
        }
        if has_runtime_entry {
            fs::remove_file(&self.zone_mark).map_err(failure("remove"))?;
        }
        Ok(())
    }
}
