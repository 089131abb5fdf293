//! `skep-failover`: kills leaders and workers, and stops and freezes managers. Prints how long the swarm
//! needed to recover, and fails if something was lost or took too long.

use std::process::ExitCode;

use clap::Parser;
use skep_bench::Program;
use skep_bench::failover::{Arguments, print, run};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let program = Program {
        name: "skep-failover",
        binary: None,
        if_missed: Some("a bound is missed, or something was lost"),
    };
    program.run(|| run(&arguments, |row| print(&mut std::io::stdout(), row)))
}
