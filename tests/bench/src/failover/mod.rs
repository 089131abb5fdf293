//! Measures how a swarm with three managers and two workers recovers from the loss of some of them, with Skep
//! and with Docker.
//!
//! ```text
//! main.rs            the program skep-failover
//! arguments.rs       its command line
//! suite.rs           runs all measures
//! swarm.rs           a swarm with several hosts, used through its APIs
//! machine.rs         what is done to a host: start, kill, freeze
//! leader_kills.rs    leaders killed while a client writes
//! freezes.rs         leaders frozen while a client writes
//! worker_kills.rs    workers killed with everything they run
//! busy.rs            no failures, but all cores are busy
//! restarts.rs        all managers stopped and started in any order
//! row.rs             the result of a measure
//! table.rs           prints it
//! ```

mod arguments;
mod busy;
mod freezes;
mod leader_kills;
pub(crate) mod machine;
mod restarts;
mod row;
mod suite;
mod swarm;
mod table;
mod worker_kills;

pub use arguments::Arguments;
pub use row::Row;
pub use suite::run;
pub use table::print;
