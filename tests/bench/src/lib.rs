//! Measures the speed and size of Skep and its peers side by side in one run. README.md explains each
//! measure.
//!
//! ```text
//! main.rs           the program skep-bench
//! arguments.rs      its command line
//! program.rs        what all five programs do around their measures
//! release.rs        builds the release binary that is measured, and enters the sandbox
//! suite.rs          runs all measures
//! measure/          one file for each measure
//! peers.rs          the programs to compare with, and their versions
//! sides.rs          their daemons, measured in turns
//! failover/         skep-failover: what happens to writes and tasks if hosts fail
//! day/              skep-day: a busy day in some minutes
//! soak/             skep-soak: an hour in which nothing may keep growing
//! network/          skep-network-bench: speed and reliability of the network between hosts
//! daemon.rs         a daemon with its socket, cgroup and directories
//! skep.rs           starts Skep's daemon
//! docker.rs         starts Docker's daemon; docker_host.rs: as one of several hosts
//! podman.rs, crun.rs, nomad.rs   the other peers
//! distant_server.rs sshd in front of a daemon, behind a slow link
//! command.rs        runs and times command lines
//! workload.rs       services, created with the same calls on both sides
//! image.rs          the image, the same on both sides
//! group.rs          the cgroup that counts a side's CPU time and tracks its processes
//! memory.rs         proportional set sizes
//! patience.rs       waits for conditions
//! interrupt.rs      ends a run on signals
//! samples.rs        samples and their statistics
//! row.rs            the result of a measure, with its bound
//! unit.rs           units of the results
//! table.rs          prints the results
//! report.rs         writes them as JSON
//! machine.rs        describes the machine and its load
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::print_stderr, reason = "it tells how far it is, and what it could not clean up")]

mod arguments;
mod command;
mod crun;
mod daemon;
pub mod day;
mod distant_server;
mod docker;
mod docker_host;
pub mod failover;
mod group;
mod image;
mod interrupt;
mod machine;
mod measure;
mod memory;
pub mod network;
mod nomad;
mod patience;
mod peers;
mod podman;
mod program;
mod sides;
pub mod soak;

mod release;
mod report;
mod row;
mod samples;
mod skep;
mod suite;
mod table;
mod unit;
mod workload;

pub use arguments::Arguments;
pub use program::Program;
pub use report::write;
pub use row::Row;
pub use suite::{Outcome, run};
pub use table::print;
