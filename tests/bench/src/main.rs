//! `skep-bench`: measures, prints a table, and fails when a bound is missed.

use std::process::ExitCode;

use clap::Parser;
use skep_bench::{Arguments, Program, print, run, write};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let program = Program {
        name: "skep-bench",
        binary: arguments.binary.as_deref(),
        if_missed: Some("a bound is missed"),
    };
    program.run(|| {
        let outcome = run(&arguments)?;
        print(&mut std::io::stdout(), &outcome)?;
        if let Some(path) = &arguments.json {
            write(path, &outcome)?;
        }
        Ok(outcome.holds())
    })
}
