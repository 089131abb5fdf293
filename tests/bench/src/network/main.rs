//! `skep-network-bench`: measures the network between hosts and prints the results. Fails if a bound is
//! missed or a connection fails.

#![expect(clippy::print_stderr, reason = "a program that failed says why")]

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use skep_bench::network::{Arguments, print, run};
use skep_bench::{listen, measure_in_sandbox};

fn main() -> ExitCode {
    match measured(&Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => {
            eprintln!("a bound is missed, or something failed");
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("skep-network-bench: {error:#}");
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
