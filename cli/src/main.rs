//! The program `skep`: the command line and, with the feature `daemon`, the daemon and the processes that it starts from
//! the same binary.

#[cfg(feature = "daemon")]
mod daemon_code;
#[cfg(feature = "daemon")]
mod entry;
#[cfg(target_os = "linux")]
mod name_service;
#[cfg(feature = "daemon")]
mod try_paths;

use std::process::ExitCode;

fn main() -> ExitCode {
    // Hidden entry points must run before any thread starts, and before the arguments are parsed as a command
    // line.
    #[cfg(feature = "daemon")]
    if let Some(code) = entry::hidden(std::env::args_os()) {
        return code;
    }
    #[cfg(feature = "daemon")]
    daemon_code::CODE.provide();
    skep_commands::run()
}
