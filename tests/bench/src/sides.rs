//! The sides to compare, and their samples.

use std::path::Path;

use anyhow::{Context, Result};
use skep_harness::skep_binary;

use crate::daemon::Daemon;
use crate::peers::Peers;
use crate::samples::Samples;
use crate::unit::Unit;
use crate::{docker, interrupt, skep};

pub(crate) const SKEP: &str = "Skep";
pub(crate) const OLDER: &str = "older Skep";
pub(crate) const DOCKER: &str = "Docker";
pub(crate) const PODMAN: &str = "Podman";
pub(crate) const CRUN: &str = "crun";
pub(crate) const NOMAD: &str = "Nomad";

/// The daemons with Docker's API. They run at the same time on the same machine; Skep's is the first.
#[derive(Debug)]
pub(crate) struct Sides(Vec<Daemon>);

/// The samples of each side that was measured, in the order of their turns.
#[derive(Debug, Default)]
pub(crate) struct Measured(Vec<(&'static str, Samples)>);

/// The versions of Skep to measure.
pub(crate) fn versions(peers: &Peers) -> impl Iterator<Item = (&'static str, &Path)> {
    std::iter::once((SKEP, skep_binary())).chain(peers.older.as_deref().map(|binary| (OLDER, binary)))
}

impl Sides {
    /// Starts all daemons.
    pub(crate) fn start(peers: &Peers) -> Result<Self> {
        let ours = versions(peers).map(|(name, binary)| skep::start(name, binary));
        let docker = peers.docker.iter().map(|dockerd| docker::start(DOCKER, dockerd));
        Ok(Self(ours.chain(docker).collect::<Result<_>>()?))
    }

    pub(crate) fn daemons(&self) -> impl Iterator<Item = &Daemon> {
        self.0.iter()
    }

    /// Measures one round: each daemon in turn. `about` names the round in the progress output.
    pub(crate) fn round(
        &self,
        about: &str,
        unit: Unit,
        into: &mut Measured,
        mut measure: impl FnMut(&Daemon) -> Result<f64>,
    ) -> Result<()> {
        self.daemons().try_for_each(|daemon| into.take(about, daemon.name(), unit, || measure(daemon)))
    }
}

impl Measured {
    /// Measures one side once.
    pub(crate) fn take(
        &mut self,
        about: &str,
        side: &'static str,
        unit: Unit,
        measure: impl FnOnce() -> Result<f64>,
    ) -> Result<()> {
        interrupt::check()?;
        let sample = measure().with_context(|| format!("{about}, {side}"))?;
        eprintln!("{about}: {side} {} {}", unit.number(sample), unit.sign());
        self.push(side, sample);
        Ok(())
    }

    pub(crate) fn push(&mut self, side: &'static str, sample: f64) {
        if self.median(side).is_none() {
            self.0.push((side, Samples::default()));
        }
        self.0.iter_mut().filter(|own| own.0 == side).for_each(|own| own.1.push(sample));
    }

    /// None if the side was not measured.
    pub(crate) fn median(&self, side: &str) -> Option<f64> {
        self.0.iter().find(|own| own.0 == side).map(|own| own.1.median())
    }

    pub(crate) fn sides(&self) -> &[(&'static str, Samples)] {
        &self.0
    }
}
