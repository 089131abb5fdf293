//! Process settings of containers: ulimits, DNS and log driver.

/// A resource limit for each process (getrlimit(2)).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Ulimit {
    /// The name, e.g. `nofile`.
    pub name: String,
    /// The limit in effect; -1 means unlimited.
    pub soft: i64,
    /// The highest value to which a process may raise it; -1 means unlimited.
    pub hard: i64,
}

/// DNS settings for names outside the swarm.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct DnsConfig {
    /// Upstream DNS servers, replacing the node's.
    pub nameservers: Vec<String>,
    /// Search domains for short names.
    pub search: Vec<String>,
    /// resolv.conf(5) options.
    pub options: Vec<String>,
}

/// The log driver for a container's output.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct LogDriver {
    /// `json-file`, `local`, `syslog`, `gelf`, `journald` or `none`; the node's default if empty.
    pub name: String,
    /// Its options, e.g. `max-size`.
    pub options: crate::Labels,
}
