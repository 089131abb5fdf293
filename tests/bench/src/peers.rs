//! The programs that Skep is compared with, and their versions.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, ensure};
use clap::Args;

use crate::command::output;
use crate::sides::{CRUN, DOCKER, NOMAD, PODMAN, versions};

/// The oldest Docker for which the bounds are meant.
const DOCKER_MIN: u32 = 28;

/// The paths of the peers. One without a path is left out.
#[derive(Debug, Clone, Default, Args)]
pub struct Peers {
    /// Docker's `dockerd`, 28 or newer. Its client, buildx, containerd and runc are in the same directory.
    #[arg(long, value_name = "PATH")]
    pub docker: Option<PathBuf>,
    /// Podman, for `run` and `pull`.
    #[arg(long, value_name = "PATH")]
    pub podman: Option<PathBuf>,
    /// crun, for `run`.
    #[arg(long, value_name = "PATH")]
    pub crun: Option<PathBuf>,
    /// Nomad, for `task` and `hundred`. It runs its tasks with Docker.
    #[arg(long, value_name = "PATH")]
    pub nomad: Option<PathBuf>,
    /// An older `skep`.
    #[arg(long, value_name = "PATH")]
    pub older: Option<PathBuf>,
    /// Only run the peers that are named. By default the others are those of `tests/bench/get-peers`.
    #[arg(long)]
    pub no_peers: bool,
}

/// A program of `tests/bench/get-peers`, if it is there.
fn fetched(name: &str) -> Option<PathBuf> {
    Some(skep_harness::workspace().join("target/peers/bin").join(name)).filter(|path| path.exists())
}

impl Peers {
    /// Adds the defaults, and makes all paths absolute.
    pub(crate) fn found(&self) -> Result<Self> {
        let absolute = |path: Option<PathBuf>| path.map(std::path::absolute).transpose();
        let find = |given: &Option<PathBuf>, name| {
            absolute(given.clone().or_else(|| fetched(name).filter(|_| !self.no_peers)))
        };
        let found = Self {
            docker: find(&self.docker, "dockerd")?,
            podman: find(&self.podman, "podman")?,
            crun: find(&self.crun, "crun")?,
            nomad: find(&self.nomad, "nomad")?,
            older: absolute(self.older.clone())?,
            no_peers: self.no_peers,
        };
        ensure!(found.nomad.is_none() || found.docker.is_some(), "Nomad needs --docker");
        if let Some(dockerd) = &found.docker {
            let said = version(dockerd)?;
            ensure!(major(&said) >= Some(DOCKER_MIN), "{said} is too old: {DOCKER_MIN} or newer is needed");
        }
        Ok(found)
    }

    /// What each program says that it is, and the peers that are left out.
    pub(crate) fn versions(&self) -> Result<Vec<(&'static str, String)>> {
        let beside = |name| self.docker.as_ref().map(|dockerd| dockerd.with_file_name(name));
        let ours = versions(self).map(|(name, binary)| (name, Some(binary.to_owned())));
        let peers = [
            (DOCKER, self.docker.clone()),
            ("Docker's containerd", beside("containerd")),
            ("Docker's runc", beside("runc")),
            (PODMAN, self.podman.clone()),
            (CRUN, self.crun.clone()),
            (NOMAD, self.nomad.clone()),
        ];
        let said = |path: Option<PathBuf>| path.map_or(Ok("not measured".to_owned()), |path| version(&path));
        ours.chain(peers).map(|(name, path)| Ok((name, said(path)?))).collect()
    }
}

/// The first line of what a program says to `--version`.
pub(crate) fn version(program: &Path) -> Result<String> {
    Ok(output(Command::new(program).arg("--version"))?.lines().next().unwrap_or_default().to_owned())
}

fn major(said: &str) -> Option<u32> {
    said.strip_prefix("Docker version ")?.split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dockers_version_is_read() {
        assert_eq!(major("Docker version 28.5.2+dfsg4, build 89c5e8f"), Some(28));
        assert_eq!(major("podman version 5.8.2"), None);
    }
}
