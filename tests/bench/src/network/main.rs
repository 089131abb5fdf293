//! `skep-network-bench`: measures the network between hosts and prints the results. Fails if a bound is
//! missed or a connection fails.

use std::process::ExitCode;

use clap::Parser;
use skep_bench::Program;
use skep_bench::network::{Arguments, print, run};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let program = Program {
        name: "skep-network-bench",
        binary: None,
        if_missed: Some("a bound is missed, or something failed"),
    };
    program.run(|| run(&arguments, |row| print(&mut std::io::stdout(), row)))
}
