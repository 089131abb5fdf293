//! Addresses of log servers.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// The address of a log server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum LogAddress {
    /// `host:port`.
    Udp(String),
    /// `host:port`.
    Tcp(String),
    /// A socket file that takes datagrams.
    Socket(PathBuf),
}

/// Why a text is not the address of a log server. Each has the text.
#[derive(Debug, PartialEq, Eq, Error)]
pub enum LogAddressError {
    /// It has no protocol.
    #[error("'{0}' is not an address like udp://10.0.0.1:514")]
    Malformed(String),
    /// It has no host, or a path after it.
    #[error("'{0}' names no host")]
    NoHost(String),
    /// It asks for TLS.
    #[error("'{0}': TLS to log servers is not supported: use tcp://")]
    Tls(String),
    /// Its protocol is unknown.
    #[error("'{0}' must begin with udp://, tcp:// or unix:///")]
    Protocol(String),
}

impl LogAddress {
    /// Reads `udp://HOST[:PORT]`, `tcp://HOST[:PORT]` or `unix[gram]://PATH`.
    ///
    /// # Errors
    /// A text for users that says what is wrong with it.
    pub(crate) fn parse(text: &str, default_port: u16) -> Result<Self, LogAddressError> {
        let (protocol, place) =
            text.split_once("://").ok_or_else(|| LogAddressError::Malformed(text.to_owned()))?;
        let host = || -> Result<String, LogAddressError> {
            if place.is_empty() || place.contains('/') {
                return Err(LogAddressError::NoHost(text.to_owned()));
            }
            // The colons of an IPv6 address are in brackets.
            let has_port = place.rsplit(']').next().unwrap_or_default().contains(':');
            Ok(if has_port { place.to_owned() } else { format!("{place}:{default_port}") })
        };
        match protocol {
            "udp" => host().map(Self::Udp),
            "tcp" => host().map(Self::Tcp),
            "unix" | "unixgram" if place.starts_with('/') => Ok(Self::Socket(place.into())),
            "tcp+tls" => Err(LogAddressError::Tls(text.to_owned())),
            _ => Err(LogAddressError::Protocol(text.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_have_defaults() {
        assert_eq!(LogAddress::parse("udp://log", 514), Ok(LogAddress::Udp("log:514".into())));
        assert_eq!(LogAddress::parse("tcp://[::1]", 514), Ok(LogAddress::Tcp("[::1]:514".into())));
        assert_eq!(LogAddress::parse("tcp://[::1]:9", 514), Ok(LogAddress::Tcp("[::1]:9".into())));
        assert_eq!(LogAddress::parse("unixgram:///dev/log", 514), Ok(LogAddress::Socket("/dev/log".into())));
        for wrong in ["log:514", "udp://", "http://log", "unix://x", "tcp+tls://log"] {
            assert!(LogAddress::parse(wrong, 514).is_err(), "{wrong}");
        }
    }
}
