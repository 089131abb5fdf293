//! Builds the release binary to measure, and enters the sandbox of the tests.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use crate::command::output;

/// The variable in which the harness looks for the binary.
const VARIABLE: &str = "SKEP_TEST_BINARY";

/// Restarts this program in `tests/sandbox`, unless it is there, so that nothing it starts has a route out or
/// finds a socket of this machine. The `skep` to measure is `binary`, that of the environment, or a new build.
///
/// # Errors
/// If the build fails, or this is not root.
pub(crate) fn measure_in_sandbox(binary: Option<&Path>) -> Result<()> {
    let named = std::env::var_os(VARIABLE).map(PathBuf::from);
    let binary = binary.map(Path::to_owned).or(named.clone()).map_or_else(build, Ok)?;
    let binary = binary.canonicalize().with_context(|| format!("find {}", binary.display()))?;
    let mut command = Command::new(std::env::current_exe()?);
    if std::env::var_os("SKEP_TEST_SANDBOX").is_none() {
        let sandbox = skep_harness::workspace().join("tests/sandbox");
        let entered = output(Command::new(&sandbox).args(["printenv", "SKEP_TEST_SANDBOX"]));
        entered.context("this needs root, and the tools of tests/prepare")?;
        command = Command::new(sandbox);
        command.arg(std::env::current_exe()?);
    } else if named.as_ref() == Some(&binary) {
        return Ok(());
    }
    let failed = command.args(std::env::args_os().skip(1)).env(VARIABLE, binary).exec();
    bail!("starting the benchmark anew: {failed}")
}

fn build() -> Result<PathBuf> {
    let mut command = skep_harness::cargo();
    command.args([
        "build",
        "--profile",
        "dist",
        "--package",
        "skep",
        "--message-format",
        "json-render-diagnostics",
    ]);
    let built = command.current_dir(skep_harness::workspace()).output().context("run cargo")?;
    ensure!(built.status.success(), "skep does not build:\n{}", String::from_utf8_lossy(&built.stderr));
    let text = String::from_utf8_lossy(&built.stdout);
    let executable = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        Some(PathBuf::from(message.get("executable")?.as_str()?))
    };
    text.lines().filter_map(executable).next_back().context("cargo names no binary")
}
