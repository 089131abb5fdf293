//! Checks whether the daemon would start with its configuration file as that is now.

use std::path::Path;
use std::time::Duration;

use skep_model::{Check, Finding};
use skep_runtime::Env;

/// The exit code with which `skep daemon --validate` refuses a configuration: `EX_CONFIG` of sysexits.h.
pub const INVALID_CONFIGURATION: u8 = 78;
/// No longer than the other checks of a node may take.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// Why the installed program refuses this daemon's flags and configuration. It judges, because it may know more settings than this one.
pub async fn configuration_error(env: &Env, program: &Path, timeout: Duration) -> Option<String> {
    let mut command = tokio::process::Command::new(program);
    command.args(std::env::args_os().skip(1)).arg("--validate").kill_on_drop(true);
    let answer = env.timeout(timeout, command.output()).await.ok()?.ok()?;
    let is_refused = answer.status.code() == Some(INVALID_CONFIGURATION.into());
    is_refused.then(|| String::from_utf8_lossy(&answer.stderr).trim().to_owned())
}

/// A running daemon goes on with its old settings, so a mistake would show only at the next reboot.
pub async fn check_configuration(env: &Env, program: &Path) -> Option<Finding> {
    let error = configuration_error(env, program, CHECK_TIMEOUT).await?;
    let finding = Finding::fault(
        Check::Kernel,
        "the daemon would not start again, because its configuration is invalid",
    );
    Some(finding.about("configuration").cause(error).fix("correct the configuration file on that host"))
}
