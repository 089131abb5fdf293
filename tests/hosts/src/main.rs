//! `skep-hosts`: runs the checks on each kind of host, and prints a table.

#![expect(clippy::print_stdout, reason = "the table is what the program is for")]

use std::process::ExitCode;

use clap::Parser;
use clap::builder::PossibleValuesParser;
use skep_hosts::{Check, Lab, ROWS, Table};

/// Tests Skep's package on Debian systems in virtual machines. Start it with tests/hosts/run, as root.
/// SKEP_TEST_BINARY names the program to pack; the default is a debug build. With SKEP_TEST_RELEASE, the hosts
/// and the laptop get the files of the release in that directory instead.
#[derive(Parser)]
struct Arguments {
    /// Run only these rows
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(ROWS.map(|row| row.name)))]
    rows: Vec<String>,
    /// Run only these checks
    #[arg(long, value_delimiter = ',')]
    checks: Vec<Check>,
    /// After a row's checks, run lines of standard input on its hosts: "1 skep ps" runs on the first
    #[arg(long)]
    shell: bool,
}

fn main() -> ExitCode {
    let Arguments { rows, checks, shell } = Arguments::parse();
    let lab = Lab::start();
    let mut table = Table::default();
    for row in ROWS.iter().filter(|row| rows.is_empty() || rows.iter().any(|name| name == row.name)) {
        row.run(&lab, &checks, shell, &mut table);
    }
    print!("{table}");
    if table.has_passed() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
