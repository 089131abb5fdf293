//! Remembers which images `skep pull` has asked for, until `skep up` has deployed them.
//!
//! The images on a node cannot say that: a build, `skep run` or another service may pull the same tag, and a token
//! pulls nothing. If a note is lost, a service only keeps its image, and `skep up` says so.

use std::fs;
use std::io;
use std::path::PathBuf;

use skep_client::{Client, Query, config_directory};
use skep_model::StackSpec;

/// One file for each service of a stack, with the digest.
#[derive(Debug)]
pub(crate) struct PulledImages {
    /// None if the user has no home directory.
    directory: Option<PathBuf>,
}

impl PulledImages {
    /// A pull for one daemon or swarm asks for nothing on another.
    pub(crate) fn of(client: &Client, stack: &str) -> Self {
        let name = format!("{stack}@{}", Query::segment(client.host()));
        Self { directory: config_directory().map(|directory| directory.join("pulled").join(name)) }
    }

    /// # Errors
    /// If the note cannot be written.
    pub(crate) fn add(&self, service: &str, digest: &str) -> io::Result<()> {
        let directory = self.directory.as_ref().ok_or_else(|| io::Error::other("HOME is not set"))?;
        fs::create_dir_all(directory)?;
        fs::write(directory.join(service), digest)
    }

    pub(super) fn digest(&self, service: &str) -> Option<String> {
        fs::read_to_string(self.directory.as_ref()?.join(service)).ok()
    }

    /// Forgets the pulls for these services, so that a deployment after a rollback does not repeat the upgrade.
    pub(super) fn forget(&self, deployed: &StackSpec) {
        let Some(directory) = &self.directory else { return };
        // Most services have no note, and the directory stays while others have one.
        for service in &deployed.services {
            let _ = fs::remove_file(directory.join(&service.name));
        }
        let _ = fs::remove_dir(directory);
    }
}
