//! Simulates a whole cluster in one process, with simulated time and one seed. The managers have their real
//! store, Raft, log recovery and planners. The agents have the fake executor. A nemesis causes faults. See
//! README.md.

use std::process::ExitCode;

use clap::Parser;

mod agents;
mod arguments;
mod birth;
#[cfg(test)]
mod calendar_test;
mod calls;
mod chance;
mod client;
mod clock;
mod compose;
mod contender;
mod deployer;
mod disasters;
mod disk;
mod drain;
mod events;
mod faults;
mod freeze;
mod healing;
mod history;
mod invariants;
mod ledger;
mod managers;
mod membership;
mod mover;
mod nemesis;
mod network;
mod operator;
mod options;
mod outcome;
mod owner;
mod plant;
mod programs;
mod recovery;
mod releaser;
mod restarter;
mod rival;
mod run;
mod scenario;
mod search;
#[cfg(test)]
mod seeds_test;
#[cfg(test)]
mod sequences;
mod sessions;
mod site;
mod storage;
mod tier;
mod transport;
mod upstream;
mod visitor;
mod wiki;
mod wire;
mod world;

fn main() -> ExitCode {
    // With SKEP_LOG=debug the nodes also print their own logs, to examine a seed that fails.
    if std::env::var_os("SKEP_LOG").is_some()
        && let Err(error) = skep_runtime::telemetry::start("info", false)
    {
        eprintln!("{error}");
    }
    match search::search(&arguments::Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
