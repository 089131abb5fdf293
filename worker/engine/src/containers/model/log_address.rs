//! Addresses of log servers.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The address of a log server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Address {
    /// `host:port`.
    Udp(String),
    /// `host:port`.
    Tcp(String),
    /// A socket file that takes datagrams.
    Socket(PathBuf),
}

impl Address {
    /// Reads `udp://HOST[:PORT]`, `tcp://HOST[:PORT]` or `unix[gram]://PATH`.
    ///
    /// # Errors
    /// A text for users that says what is wrong with it.
    pub(crate) fn parse(text: &str, default_port: u16) -> Result<Self, String> {
        let (protocol, place) = text
            .split_once("://")
            .ok_or_else(|| format!("'{text}' is not an address like udp://10.0.0.1:514"))?;
        let host = || -> Result<String, String> {
            if place.is_empty() || place.contains('/') {
                return Err(format!("'{text}' names no host"));
            }
            // The colons of an IPv6 address are in brackets.
            let has_port = place.rsplit(']').next().unwrap_or_default().contains(':');
            Ok(if has_port { place.to_owned() } else { format!("{place}:{default_port}") })
        };
        match protocol {
            "udp" => host().map(Self::Udp),
            "tcp" => host().map(Self::Tcp),
            "unix" | "unixgram" if place.starts_with('/') => Ok(Self::Socket(place.into())),
            "tcp+tls" => Err(format!("'{text}': TLS to log servers is not supported: use tcp://")),
            _ => Err(format!("'{text}' must begin with udp://, tcp:// or unix:///")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_have_defaults() {
        assert_eq!(Address::parse("udp://log", 514), Ok(Address::Udp("log:514".into())));
        assert_eq!(Address::parse("tcp://[::1]", 514), Ok(Address::Tcp("[::1]:514".into())));
        assert_eq!(Address::parse("tcp://[::1]:9", 514), Ok(Address::Tcp("[::1]:9".into())));
        assert_eq!(Address::parse("unixgram:///dev/log", 514), Ok(Address::Socket("/dev/log".into())));
        for wrong in ["log:514", "udp://", "http://log", "unix://x", "tcp+tls://log"] {
            assert!(Address::parse(wrong, 514).is_err(), "{wrong}");
        }
    }
}
