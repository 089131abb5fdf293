//! The log server that a container's lines are sent to, and their format.

use serde::{Deserialize, Serialize};

use super::log_address::LogAddress;

pub(crate) const GELF_PORT: u16 = 12201;

/// The log server that a container's lines are sent to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ForwardTarget {
    /// A syslog server.
    Syslog(SyslogTarget),
    /// A Graylog server, or another one that speaks GELF.
    Gelf(GelfTarget),
    /// The node's journal.
    Journald(JournaldTarget),
}

/// The journal of systemd.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournaldTarget {
    pub(crate) tag: String,
    /// Labels and environment variables of the container that are sent with each line.
    pub(crate) extra: Vec<(String, String)>,
}

/// A syslog server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyslogTarget {
    pub(crate) address: LogAddress,
    pub(crate) facility: u8,
    pub(crate) format: SyslogFormat,
    pub(crate) tag: String,
}

impl Default for SyslogTarget {
    fn default() -> Self {
        let address = LogAddress::Socket("/dev/log".into());
        Self { address, facility: 3, format: SyslogFormat::default(), tag: String::new() }
    }
}

/// The values of Docker's `syslog-format`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SyslogFormat {
    #[default]
    Unix,
    Rfc3164,
    Rfc5424,
    Rfc5424Micro,
}

/// A GELF server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GelfTarget {
    pub(crate) address: LogAddress,
    pub(crate) compression: GelfCompression,
    pub(crate) tag: String,
    /// Labels and environment variables of the container that are sent with each line.
    pub(crate) extra: Vec<(String, String)>,
}

impl Default for GelfTarget {
    fn default() -> Self {
        let address = LogAddress::Udp(format!("localhost:{GELF_PORT}"));
        Self { address, compression: GelfCompression::default(), tag: String::new(), extra: Vec::new() }
    }
}

/// How datagrams are compressed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum GelfCompression {
    #[default]
    Gzip,
    Zlib,
    None,
}
