//! Facts about a host: its name, kernel, CPUs and memory.

use std::net::Ipv4Addr;

use crate::{Labels, NodeDescription};

/// Facts about a host, as the kernel reports them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostFacts {
    /// The host name of this daemon's namespace.
    pub hostname: String,
    /// The machine type, e.g. `x86_64`.
    pub architecture: String,
    /// The kernel's release.
    pub kernel_version: String,
    /// The distribution, e.g. `Debian GNU/Linux 12 (bookworm)`.
    pub operating_system: String,
    /// CPUs that this process may use.
    pub cpus: u64,
    pub memory_bytes: u64,
    /// Version of the cgroup hierarchy in which limits are set, 1 or 2.
    pub cgroup_version: u8,
    /// Whether memory limits can include swap.
    pub counts_swap: bool,
    /// The cgroup controllers that it lacks, e.g. `memory`. Limits that need them have no effect.
    pub missing_controllers: Vec<String>,
    /// Whether containers get an AppArmor profile.
    pub apparmor: bool,
}

impl HostFacts {
    /// The node's description for managers. `data_path` is the address of its end of the tunnel; none means
    /// the address from which it calls managers. The key for encrypted networks is added elsewhere.
    pub fn description(&self, engine_labels: Labels, data_path: Option<Ipv4Addr>) -> NodeDescription {
        NodeDescription {
            hostname: self.hostname.clone(),
            architecture: self.architecture.clone(),
            os: "linux".into(),
            nano_cpus: self.cpus * 1_000_000_000,
            memory_bytes: self.memory_bytes,
            engine_version: env!("CARGO_PKG_VERSION").into(),
            engine_labels,
            tunnel_key: None,
            vxlan_in_wireguard: false,
            ipv6: false,
            generic: Vec::new(),
            volumes: Vec::new(),
            data: None,
            disk_full: false,
            disk_fault: String::new(),
            ranges: None,
            host_id: 0,
            data_path_address: data_path.map(|address| address.to_string()).unwrap_or_default(),
        }
    }
}
