//! The `skep` binary: the command line, the daemon, and the processes that the daemon starts from the same
//! binary.
//!
//! ```text
//! entry.rs      hidden entry points: the keeper, the unpacker and others
//! cli.rs        global flags; commands/<noun>/<verb>.rs: one file for each command
//! client/       calls to the daemon's API
//! contexts/     daemons with names, and which one a command is for
//! progress/     waits until the swarm has done what was asked
//! output/       tables, JSON, templates
//! failure.rs    errors and exit codes; access.rs: how to reach the daemon
//! help/         groups and examples for --help; hints/: adds flags and similar names to errors
//! name_service.rs   host names, without the C library
//! surface/      checks that what programs rely on stays as it is
//! ```

mod access;
mod cli;
mod client;
mod commands;
mod config_directory;
mod contexts;
mod entry;
mod failure;
mod help;
mod hints;
mod missing;
mod name_service;
mod output;
mod progress;
mod start;
#[cfg(test)]
mod surface;
mod text_file;

use std::process::ExitCode;

fn main() -> ExitCode {
    // Hidden entry points must run before any thread starts, and before the arguments are parsed as a command
    // line.
    if let Some(code) = entry::hidden(std::env::args_os()) {
        return code;
    }
    let cli = match cli::parse() {
        Ok(cli) => cli,
        Err(code) => return code,
    };
    match cli.run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            output::failure(&failure);
            failure.exit_code()
        }
    }
}
