//! The refusal of what needs the daemon's code, in a program that was built without it.

use skep_client::Failure;

pub fn needs_daemon(flag: &str) -> Failure {
    Failure::Invalid(format!("{flag} is not available in the client-only build: run the command on a node"))
}
