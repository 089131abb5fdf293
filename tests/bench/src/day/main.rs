//! `skep-day`: a day of use in a few minutes. Fails if something is lost or left over, or if memory or logs
//! keep growing.

#![expect(clippy::print_stderr, reason = "a program that failed says why")]

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use skep_bench::day::{Arguments, run};
use skep_bench::{listen, measure_in_sandbox};

fn main() -> ExitCode {
    match lived(&Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("skep-day: {error:#}");
            ExitCode::from(2)
        }
    }
}

fn lived(arguments: &Arguments) -> Result<bool> {
    measure_in_sandbox(None)?;
    listen()?;
    run(arguments)
}
