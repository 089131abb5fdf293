//! Where a daemon is reached: a socket on this host, another host by ssh, or a port with TLS.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::UnixStream;

use crate::address::host_and_port;
use crate::failure::Failure;
use crate::managers::{Managers, SCHEME};
use crate::ssh::Ssh;
use crate::tls::Tls;
use crate::tls_material::TlsMaterial;

/// A connection in both directions.
pub(crate) trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// Where a daemon is reached.
#[derive(Clone, Debug)]
pub(crate) enum Endpoint {
    /// A socket on this host.
    Unix(PathBuf),
    /// The socket of another host, through ssh.
    Ssh(Arc<Ssh>),
    /// A port where the daemon and its clients show certificates.
    Tls(Arc<Tls>),
    /// Any manager of a swarm.
    Swarm(Arc<Managers>),
}

impl Endpoint {
    /// Reads an address: `unix:///path`, `ssh://[user@]host[:port][/path]` or `tcp://host:port`.
    pub(crate) fn parse(host: &str, material: &TlsMaterial) -> Result<Self, Failure> {
        if let Some(path) = host.strip_prefix("unix://").filter(|path| path.starts_with('/')) {
            return Ok(Self::Unix(path.into()));
        }
        if let Some(place) = host.strip_prefix("ssh://") {
            return Ssh::parse(place)
                .map(|ssh| Self::Ssh(Arc::new(ssh)))
                .ok_or_else(|| invalid(host, "ssh://[user@]host[:port][/path/to/skep.sock]"));
        }
        if let Some(place) = host.strip_prefix("tcp://") {
            let (name, port) = host_and_port(place).ok_or_else(|| invalid(host, "tcp://host:port"))?;
            return Ok(Self::Tls(Arc::new(Tls::new(name, port, material)?)));
        }
        if host.starts_with(SCHEME) {
            return Err(Failure::Invalid(format!("a {SCHEME} address needs an access token in SKEP_TOKEN")));
        }
        Err(invalid(host, "unix:///path/to/skep.sock, ssh://user@host or tcp://host:port"))
    }

    pub(crate) fn managers(&self) -> Option<&Arc<Managers>> {
        if let Self::Swarm(managers) = self { Some(managers) } else { None }
    }

    /// Whether it is the socket of a daemon on this host.
    pub(crate) fn is_local(&self) -> bool {
        matches!(self, Self::Unix(_))
    }

    /// The same endpoint, which fails where ssh would ask for a password.
    pub(crate) fn without_questions(&self) -> Self {
        match self {
            Self::Ssh(ssh) => Self::Ssh(Arc::new(ssh.without_questions())),
            other => other.clone(),
        }
    }

    /// Opens a connection.
    pub(crate) async fn connect(&self) -> io::Result<Box<dyn Duplex>> {
        Ok(match self {
            Self::Unix(path) => Box::new(UnixStream::connect(path).await?),
            Self::Ssh(ssh) => Box::new(ssh.connect().await?),
            Self::Swarm(managers) => Box::new(managers.connect().await?),
            Self::Tls(tls) => Box::new(tls.connect().await?),
        })
    }
}

fn invalid(host: &str, form: &str) -> Failure {
    Failure::Invalid(format!("'{host}' is not a valid daemon address: use {form}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_addresses_are_accepted() {
        let parse = |host: &str| Endpoint::parse(host, &TlsMaterial::default()).map(|found| found.is_local());
        assert!(parse("unix:///run/skep/skep.sock").unwrap());
        assert!(!parse("ssh://ann@node1:2222/run/skep/skep.sock").unwrap());
        for wrong in
            ["unix://skep.sock", "tcp://", "tcp://host", "tcp://host:0", "ssh://", "http://host", "host"]
        {
            let reported = parse(wrong).unwrap_err().to_string();
            assert!(
                reported.contains(&format!("'{wrong}' is not a valid daemon address: use ")),
                "{reported}"
            );
        }
    }

    #[test]
    fn hosts_and_ports_are_distinguished() {
        assert_eq!(host_and_port("node1:2376"), Some(("node1", 2376)));
        assert_eq!(host_and_port("[fd00::1]:2376/"), Some(("fd00::1", 2376)));
        assert_eq!(host_and_port("fd00::1:2376"), None);
        assert_eq!(host_and_port("node1:2376/path"), None);
    }
}
