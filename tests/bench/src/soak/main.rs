//! `skep-soak`: an hour of the busiest life. Fails if an operation fails, or if something keeps growing.

use std::process::ExitCode;

use clap::Parser;
use skep_bench::Program;
use skep_bench::soak::{Arguments, run};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let program = Program { name: "skep-soak", binary: arguments.binary.as_deref(), if_missed: None };
    program.run(|| run(&arguments))
}
