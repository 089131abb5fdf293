//! `skep-soak`: an hour of the busiest life on real containers, in which nothing may keep growing.
//!
//! ```text
//! arguments.rs   the command line
//! run.rs         one round after the other, each followed by a sample
//! swarm.rs       two managers, a worker, an ACME server and the application
//! past.rs        fills the lists of fixed length, as months of use would
//! round.rs       what is done again and again
//! visits.rs      the commands of a round that stay open: dashboard, port-forward, followed logs
//! gauges.rs      what is sampled on each host
//! verdict.rs     whether a gauge has levelled off
//! table.rs       prints and writes the samples
//! ```

mod arguments;
mod gauges;
mod past;
mod round;
mod run;
mod swarm;
mod table;
mod verdict;
mod visits;

pub use arguments::Arguments;
pub use run::run;
