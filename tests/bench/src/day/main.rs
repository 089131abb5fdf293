//! `skep-day`: a day of use in a few minutes. Fails if something is lost or left over, or if memory or logs
//! keep growing.

use std::process::ExitCode;

use clap::Parser;
use skep_bench::Program;
use skep_bench::day::{Arguments, run};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let program = Program { name: "skep-day", binary: None, if_missed: None };
    program.run(|| run(&arguments))
}
