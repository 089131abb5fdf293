//! Tests Skep's package on whole Debian systems, in virtual machines with software emulation.
//!
//! ```text
//! row.rs       the hosts that are tested together, and how their checks are run
//! checks/      what is checked
//! table.rs     the results
//! site.rs      the hosts of a row, with Skep installed and in one swarm
//! lab.rs       the network around them: a switch without a way out, a DNS server and a registry
//! machine.rs   one virtual machine, and a shell in it
//! system.rs    a release of Debian; the script `image` makes its disk
//! variant.rs   what else is on a host: a firewall, Docker, or no memory controller
//! supplies.rs  the second disk, with the package and other files of the workspace
//! program.rs   runs programs of this machine
//! patience.rs  waits for slow hosts
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod checks;
mod lab;
mod machine;
mod patience;
mod program;
mod row;
#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod short_run_test;
mod site;
mod supplies;
mod system;
mod table;
mod variant;

pub use checks::Check;
pub use lab::Lab;
pub use row::{ROWS, Row};
pub use table::Table;
