//! Checks of a host's network for `skep doctor`. Each file checks one thing; pure functions turn the results
//! into findings.

mod checks;
mod dns;
mod firewall;
mod firewall_ports;
mod kernel;
mod ports;
mod sessions;

pub use checks::{
    check_basics, check_client_port, check_host, check_node_ports, check_published_ports, check_web_ports,
    restricted_ports, unlisted_web_ports,
};
pub(crate) use checks::{check_member, check_routinely, check_unheard};
pub(crate) use firewall::judge_firewall_failure;
pub use kernel::try_kernel;
pub use ports::check_port;
pub(crate) use sessions::check_sessions;
