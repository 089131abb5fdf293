//! Keeps our links in firewalld's zone `trusted`, unless the operator has chosen a zone for them.

use std::fs;
use std::path::{Path, PathBuf};

use super::Firewalld;
use super::permanent_zone::PermanentZone;
use crate::{NetworkError, Result};

/// Our entries in firewalld's runtime configuration and in its permanent one.
#[derive(Debug)]
pub(super) struct TrustedLinks {
    /// Exists while the runtime entry is ours, and not the operator's.
    runtime_mark: PathBuf,
    permanent: PermanentZone,
    /// Set when our entry has given way to the operator's, until we know that firewalld has not started with both.
    has_given_way: bool,
    /// Why the permanent entry could not be added the last time.
    warned_of: Option<String>,
}

impl TrustedLinks {
    /// `directory` holds what the next daemon must know.
    pub(super) fn new(directory: &Path) -> Self {
        Self {
            runtime_mark: directory.join("firewalld"),
            permanent: PermanentZone::of_host(),
            has_given_way: false,
            warned_of: None,
        }
    }

    /// `running` is none while firewalld is stopped.
    pub(super) fn keep(&mut self, running: Option<Firewalld>) -> Result<()> {
        if self.permanent.is_in_the_way() {
            self.has_given_way = true;
            self.permanent.remove_entry(running)?;
            tracing::info!("another zone of firewalld has sk+ now, so it was removed from the zone trusted");
        }
        let Some(firewalld) = running else { return Ok(()) };
        self.repair_start(firewalld)?;
        if firewalld.zone_of_links()?.is_none() {
            fs::write(&self.runtime_mark, "").map_err(|source| self.failure("write", source))?;
            firewalld.trust_links()?;
            tracing::info!("added the containers' interfaces to firewalld's zone trusted");
        }
        self.add_permanent_entry();
        Ok(())
    }

    pub(super) fn remove(&mut self, running: Option<Firewalld>) -> Result<()> {
        let mut outcome = Ok(());
        if self.permanent.has_our_entry() {
            // After a reboot, only the permanent entry shows that the runtime one is ours.
            fs::write(&self.runtime_mark, "").map_err(|source| self.failure("write", source))?;
            self.has_given_way |= self.permanent.is_in_the_way();
            outcome = self.permanent.remove_entry(running);
        }
        // A file that cannot be edited is no reason to leave the links trusted now.
        outcome.and(self.remove_runtime_entry(running))
    }

    fn remove_runtime_entry(&mut self, running: Option<Firewalld>) -> Result<()> {
        if !self.runtime_mark.exists() {
            return Ok(());
        }
        if let Some(firewalld) = running {
            self.repair_start(firewalld)?;
            firewalld.release_links()?;
        }
        fs::remove_file(&self.runtime_mark).map_err(|source| self.failure("remove", source))
    }

    /// If firewalld has started while both entries were there, it runs without the operator's settings until it reloads.
    fn repair_start(&mut self, firewalld: Firewalld) -> Result<()> {
        if self.has_given_way && firewalld.has_failed()? {
            // If another mistake is in the way, the reload is refused and changes nothing.
            match firewalld.reload() {
                Ok(()) => {
                    tracing::warn!("reloaded firewalld, which had failed to start with sk+ in two zones")
                }
                Err(error) => tracing::error!(%error, "firewalld has failed to start, and cannot reload"),
            }
        }
        self.has_given_way = false;
        Ok(())
    }

    /// Containers work without it, for example if `/etc` is read-only. So a failure is only logged.
    fn add_permanent_entry(&mut self) {
        let error = self.permanent.add_entry().err().map(|error| error.to_string());
        if let Some(error) = &error
            && self.warned_of.as_ref() != Some(error)
        {
            tracing::warn!(%error, "cannot add sk+ to firewalld permanently, so its reloads interrupt the containers' traffic");
        }
        self.warned_of = error;
    }

    fn failure(&self, action: &'static str, source: std::io::Error) -> NetworkError {
        NetworkError::File { action, path: self.runtime_mark.display().to_string(), source }
    }
}
