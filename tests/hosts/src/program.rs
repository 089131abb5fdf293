//! Runs programs of this machine.

use std::process::Command;

use anyhow::{Context, Result, ensure};

/// The standard output of a command that must succeed.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let ran = command.output().with_context(|| format!("cannot start {command:?}"))?;
    ensure!(ran.status.success(), "{command:?}: {}\n{}", ran.status, String::from_utf8_lossy(&ran.stderr));
    Ok(String::from_utf8_lossy(&ran.stdout).trim_end().to_owned())
}
