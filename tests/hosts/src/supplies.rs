//! The disk that hosts have at `/mnt`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use serde_json::Value;
use skep_harness::{cargo, skep_binary, workspace};
use tempfile::TempDir;

use crate::checks::Check;
use crate::lab::Lab;
use crate::program::output;
use crate::system::System;

/// A read-only disk with `skep.deb`, the directories `examples` and `web`, and `data` and `tests` if a check needs them.
#[derive(Debug)]
pub(crate) struct Supplies {
    dir: TempDir,
}

impl Supplies {
    pub(crate) fn make(lab: &Lab, system: System, checks: &[Check]) -> Result<Self> {
        let own = Self { dir: tempfile::Builder::new().prefix("skep-supplies-").tempdir()? };
        let work = tempfile::tempdir_in(own.dir.path())?;
        let root = work.path().join("root");
        fs::create_dir(&root)?;
        if !checks.iter().all(|check| check.installs_over_ssh()) {
            fs::copy(package(system, work.path())?, root.join("skep.deb"))?;
        }
        for (from, to) in [("stacks-examples", "examples"), ("tests/hosts/web", "web")] {
            output(Command::new("cp").arg("-r").arg(workspace().join(from)).arg(root.join(to)))?;
        }
        if checks.contains(&Check::Voting) {
            output(Command::new("cp").arg("-a").arg(lab.data_with_voting_images()).arg(root.join("data")))?;
        }
        if checks.contains(&Check::Tests) {
            test_programs(&root.join("tests"))?;
        }
        let format = ["-q", "-t", "ext4", "-O", "^has_journal", "-d"];
        output(Command::new("mke2fs").args(format).arg(root).arg(own.disk()).arg("2G"))?;
        Ok(own)
    }

    pub(crate) fn disk(&self) -> PathBuf {
        self.dir.path().join("disk")
    }
}

/// The directory with the files of a release, if those are to be tested.
pub(crate) fn release() -> Option<PathBuf> {
    std::env::var_os("SKEP_TEST_RELEASE").map(PathBuf::from)
}

fn package(system: System, work: &Path) -> Result<PathBuf> {
    if let Some(files) = release() {
        return Ok(files.join(format!("skep_{}_{}.deb", env!("CARGO_PKG_VERSION"), system.arch())));
    }
    let mut build = Command::new(workspace().join("packaging/build"));
    build.args(["--quick", "--arch", system.arch()]).env("PACKAGES", work);
    if system != System::Debian12Arm {
        // Hosts would spend most of an installation on the symbols.
        strip(skep_binary(), &work.join("skep"))?;
        build.arg("--binary").arg(work.join("skep"));
    }
    let made = output(&mut build)?;
    made.lines().find(|line| line.ends_with(".deb")).map(PathBuf::from).context("no package was made")
}

/// Builds the tests of the keeper and the engine. Those that start the keeper know it by its path on this
/// machine, so `other` has it below that path.
fn test_programs(dir: &Path) -> Result<()> {
    let mut build = cargo();
    build.args(["test", "--no-run", "-p", "skep-keeper", "-p", "skep-engine"]);
    build.args(["--message-format", "json-render-diagnostics"]);
    for line in output(build.current_dir(workspace()).stderr(Stdio::inherit()))?.lines() {
        let message: Value = serde_json::from_str(line)?;
        let Some(program) = message["executable"].as_str().map(Path::new) else { continue };
        let copy = match message["profile"]["test"].as_bool() {
            Some(true) => dir.join("programs").join(program.file_name().context("a program has no name")?),
            _ => dir.join("other").join(program.strip_prefix("/")?),
        };
        fs::create_dir_all(copy.parent().unwrap_or(dir))?;
        strip(program, &copy)?;
    }
    Ok(())
}

fn strip(program: &Path, copy: &Path) -> Result<()> {
    output(Command::new("strip").arg("-o").arg(copy).arg(program)).map(drop)
}
