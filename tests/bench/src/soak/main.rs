//! `skep-soak`: an hour of the busiest life. Fails if an operation fails, or if something keeps growing.

#![expect(clippy::print_stderr, reason = "a program that failed says why")]

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use skep_bench::soak::{Arguments, run};
use skep_bench::{listen, measure_in_sandbox};

fn main() -> ExitCode {
    match lived(&Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("skep-soak: {error:#}");
            ExitCode::from(2)
        }
    }
}

fn lived(arguments: &Arguments) -> Result<bool> {
    measure_in_sandbox(arguments.binary.as_deref())?;
    listen()?;
    run(arguments)
}
