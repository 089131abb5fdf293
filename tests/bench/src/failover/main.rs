//! `skep-failover`: kills leaders and workers, and stops and freezes managers. Prints how long the swarm
//! needed to recover, and fails if something was lost or took too long.

#![expect(clippy::print_stderr, reason = "a program that failed says why")]

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use skep_bench::failover::{Arguments, print, run};
use skep_bench::{listen, measure_in_sandbox};

fn main() -> ExitCode {
    match measured(&Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => {
            eprintln!("a bound is missed, or something was lost");
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("skep-failover: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Runs the measures. Returns whether all bounds hold.
fn measured(arguments: &Arguments) -> Result<bool> {
    measure_in_sandbox(None)?;
    listen()?;
    run(arguments, |row| print(&mut std::io::stdout(), row))
}
