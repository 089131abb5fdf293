//! Keeps our rules in the other firewalls as they should be.

use std::collections::BTreeMap;
use std::path::Path;

use super::iptables::{Backend, Filter, OwnRules, limited_ports};
use super::trusted_links::TrustedLinks;
use super::{DetectedFirewalls, FirewallMode};
use crate::Result;

/// What we have added to other firewalls.
#[derive(Debug)]
pub(crate) struct Exceptions {
    /// For each table: the rules that we last wrote, and how iptables listed them afterwards. It lists rules in
    /// other words than it was given.
    written: BTreeMap<Backend, (OwnRules, OwnRules)>,
    in_firewalld: TrustedLinks,
}

impl Exceptions {
    /// `directory` holds what the next daemon must know.
    pub(crate) fn new(directory: &Path) -> Self {
        Self { written: BTreeMap::new(), in_firewalld: TrustedLinks::new(directory) }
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
        if mode == FirewallMode::Off {
            outcome.and(self.in_firewalld.remove(survey.firewalld))
        } else {
            outcome.and(self.in_firewalld.keep(survey.firewalld))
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
}
