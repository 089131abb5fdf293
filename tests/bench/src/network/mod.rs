//! Measures the network between hosts, with real daemons in namespaces.
//!
//! ```text
//! main.rs            the program skep-network-bench
//! arguments.rs       its command line
//! measure.rs         the names of the measures
//! suite.rs           runs the measures
//! field.rs           a swarm with several hosts, as seen from outside
//! client.rs          single requests
//! steady.rs          a client with a constant rate
//! connections.rs     many connections to two stacks in turn
//! throughput.rs      requests and connections per second
//! rates.rs           counts them for one path
//! plain.rs           plain network paths for comparison
//! haproxy.rs         haproxy for comparison
//! starts.rs          everything killed and started at once
//! cycles.rs          stacks created and removed
//! counts.rs          counts what belongs to a host's network
//! dns.rs             time from a change until names resolve correctly
//! names.rs           resolves names
//! bad_links.rs       lost packets and slow links
//! faults.rs          nodes disconnected and rebooted, a leader killed
//! row.rs             the result of a measure
//! table.rs           prints it
//! ```

mod arguments;
mod bad_links;
mod client;
mod connections;
pub(crate) mod counts;
mod cycles;
mod dns;
mod faults;
mod field;
mod haproxy;
mod measure;
mod names;
mod plain;
mod rates;
mod row;
mod starts;
mod steady;
mod suite;
mod table;
mod throughput;

pub use arguments::Arguments;
pub use measure::Measure;
pub use row::Row;
pub use suite::run;
pub use table::print;
