//! A syslog server for the daemon's own lines.

use std::io;

use skep_keeper::log::Stream;

use super::options::SYSLOG_PORT;
use super::sender::Sender;
use super::syslog;
use crate::containers::model::log_address::{LogAddress, LogAddressError};
use crate::containers::model::log_target::{SyslogFormat, SyslogTarget};

/// The facility for lines about access (RFC 5424).
const AUTHPRIV: u8 = 10;

/// Takes lines with the facility `authpriv`.
pub struct SyslogServer {
    target: SyslogTarget,
    host: String,
    sender: Sender,
}

impl std::fmt::Debug for SyslogServer {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "SyslogServer({:?})", self.target.address)
    }
}

impl SyslogServer {
    /// `address` is as for the log driver.
    ///
    /// # Errors
    /// What is wrong with the address.
    pub fn new(address: &str, tag: &str, host: &str) -> Result<Self, LogAddressError> {
        let address = LogAddress::parse(address, SYSLOG_PORT)?;
        // journald reads only the local format.
        let format = if matches!(address, LogAddress::Socket(_)) {
            SyslogFormat::Unix
        } else {
            SyslogFormat::Rfc5424Micro
        };
        let target = SyslogTarget { address: address.clone(), facility: AUTHPRIV, format, tag: tag.into() };
        Ok(Self { target, host: host.into(), sender: Sender::new(address) })
    }

    /// # Errors
    /// If the server cannot be reached; the line may be sent again.
    pub async fn send(&mut self, at_ns: u64, line: &[u8]) -> io::Result<()> {
        let mut message = syslog::message(&self.target, &self.host, (at_ns, Stream::Stdout, line));
        message.extend(self.sender.is_stream().then_some(b'\n'));
        self.sender.send(&[message]).await
    }
}
