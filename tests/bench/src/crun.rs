//! A container that only a runtime starts, without image, network and orchestrator.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;
use tempfile::TempDir;

use crate::command::{apart, output, timed};
use crate::image;

/// crun, and a container for it that runs `true`.
#[derive(Debug)]
pub(crate) struct Crun {
    program: PathBuf,
    bundle: TempDir,
}

impl Crun {
    /// The container has crun's default configuration.
    pub(crate) fn new(program: &Path) -> Result<Self> {
        let bundle = tempfile::Builder::new().prefix("skep-bench-crun-").tempdir()?;
        tar::Archive::new(&*image::archive()?).unpack(bundle.path().join("rootfs"))?;
        output(Command::new(program).current_dir(&bundle).arg("spec"))?;
        let path = bundle.path().join("config.json");
        let mut configuration: Value = serde_json::from_slice(&std::fs::read(&path)?)?;
        let process = configuration.get_mut("process").context("config.json has no process")?;
        process["terminal"] = false.into();
        process["args"] = ["/bin/true"].as_slice().into();
        std::fs::write(&path, configuration.to_string())?;
        Ok(Self { program: program.to_owned(), bundle })
    }

    /// Runs the container, and returns the seconds that it took.
    pub(crate) fn run(&self) -> Result<f64> {
        let name = format!("skep-bench-{}", std::process::id());
        apart(|| timed(Command::new(&self.program).current_dir(&self.bundle).args(["run", &name])))
    }
}
