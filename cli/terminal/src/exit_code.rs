//! The exit codes of the command line.

use std::process::ExitCode;

use skep_client::Failure;
use skep_rest::ErrorCode;

/// Exit code if an argument is missing, as the parser of arguments gives it.
const EXIT_USAGE: u8 = 2;
/// Exit code if the tasks of a service keep failing.
const EXIT_NOT_CONVERGED: u8 = 3;
/// Exit code if `--timeout` ran out.
const EXIT_TIMED_OUT: u8 = 4;
/// Exit code if an update failed and was rolled back.
const EXIT_ROLLED_BACK: u8 = 5;
/// Exit code if an update or rollback is paused.
const EXIT_PAUSED: u8 = 6;
/// Exit code if it is unknown whether a change was made, or how it ended.
const EXIT_UNKNOWN: u8 = 7;
/// Exit code if a change was refused because it needs consent.
const EXIT_NEEDS_CONSENT: u8 = 8;

/// Exit codes of commands that wait for services, for their help texts.
pub const WAITING_CODES: &str = "Exit code: 0 if the service is as requested (with --detach: if the request was accepted), 1 \
if the request was refused, 3 if its tasks keep failing or another command superseded the release, 4 if --timeout ran \
out, 5 if the update failed and was rolled back, 6 if the update or the rollback is paused, 7 if the outcome is unknown, \
8 if the change needs --consent.";

/// Exit code of `run` and `exec` if the daemon cannot create or start the container.
const EXIT_NOT_RUN: u8 = 125;
/// Exit code of `run` and `exec` if the command cannot be executed.
const EXIT_NOT_EXECUTABLE: u8 = 126;
/// Exit code of `run` and `exec` if the command does not exist.
const EXIT_NOT_FOUND: u8 = 127;

/// The exit code of this process.
pub fn of(failure: &Failure) -> ExitCode {
    match failure {
        Failure::Usage(_) => ExitCode::from(EXIT_USAGE),
        Failure::NotConverged(_) => ExitCode::from(EXIT_NOT_CONVERGED),
        Failure::TimedOut(_) => ExitCode::from(EXIT_TIMED_OUT),
        Failure::RolledBack(_) => ExitCode::from(EXIT_ROLLED_BACK),
        Failure::Paused(_) => ExitCode::from(EXIT_PAUSED),
        Failure::Unknown(_) => ExitCode::from(EXIT_UNKNOWN),
        Failure::NeedsConsent { .. } => ExitCode::from(EXIT_NEEDS_CONSENT),
        Failure::Ended(code) | Failure::NotRun { code, .. } => ExitCode::from(*code),
        _ => ExitCode::FAILURE,
    }
}

/// Turns failures to start a container into exit codes 125 to 127, as `docker run` does. The container's
/// own exit code stays.
pub fn not_run(failure: Failure) -> Failure {
    let message = failure.to_string();

    let code = match &failure {
        Failure::Ended(_) | Failure::OutputClosed => return failure,
        Failure::Daemon { code: ErrorCode::CommandNotFound, .. } => EXIT_NOT_FOUND,
        Failure::Daemon { code: ErrorCode::CommandNotExecutable, .. } => EXIT_NOT_EXECUTABLE,
        _ => EXIT_NOT_RUN,
    };
    Failure::NotRun { message, code }
}
