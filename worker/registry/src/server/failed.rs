//! Failed attempts, and whether to retry them.

use std::error::Error as StdError;
use std::io;
use std::time::Duration;

use skep_tls::causes;

use super::resolver::NoAddress;
use crate::{Cause, Connection, Error};

/// A failed attempt, and whether another one makes sense.
#[derive(Debug)]
pub(crate) struct FailedAttempt {
    pub(crate) error: Error,
    pub(crate) retry: Retry,
    /// How long the registry wants the client to wait.
    pub(crate) retry_after: Option<Duration>,
}

/// Whether to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retry {
    /// Never, since the result would be the same.
    Never,
    /// A few times.
    Some,
    /// For as long as a registry may need to restart.
    Long,
}

impl From<Error> for FailedAttempt {
    fn from(error: Error) -> Self {
        Self::new(error, Retry::Never)
    }
}

impl FailedAttempt {
    pub(crate) fn new(error: Error, retry: Retry) -> Self {
        Self { error, retry, retry_after: None }
    }

    /// The error for an answer that did not arrive in time.
    pub(crate) fn late(registry: &str, source: impl Into<Cause>) -> Self {
        Self::unreachable(registry, Connection::TimedOut, source.into())
    }

    /// Converts an error of the HTTP library.
    pub(crate) fn of(registry: &str, error: reqwest::Error) -> Self {
        // Remove the URL from the error's text, because it may contain the signature of a storage server.
        let error = error.without_url();
        if error.is_redirect() || error.is_builder() {
            let reason = causes(&error).last().map(ToString::to_string).unwrap_or_default();
            return Error::Malformed { registry: registry.into(), what: "a request".into(), reason }.into();
        }
        let untrusted = causes(&error).find_map(untrusted);
        if let Some(reason) = untrusted {
            return Error::Certificate { registry: registry.into(), reason, source: error.into() }.into();
        }
        let reason = reason(&error);
        Self::unreachable(registry, reason, error.into())
    }

    fn unreachable(registry: &str, reason: Connection, source: Cause) -> Self {
        let retry = if reason == Connection::NotTls { Retry::Never } else { Retry::Long };
        Self::new(Error::Unreachable { registry: registry.into(), reason, source }, retry)
    }
}

fn reason(error: &reqwest::Error) -> Connection {
    let any = |is: fn(&(dyn StdError + 'static)) -> bool| causes(error).any(is);
    if any(|cause| cause.is::<NoAddress>()) {
        Connection::NoSuchHost
    } else if any(|cause| kind(cause) == Some(io::ErrorKind::ConnectionRefused)) {
        Connection::Refused
    } else if any(|cause| matches!(cause.downcast_ref(), Some(rustls::Error::InvalidMessage(_)))) {
        Connection::NotTls
    } else if error.is_timeout() || any(|cause| kind(cause) == Some(io::ErrorKind::TimedOut)) {
        Connection::TimedOut
    } else {
        Connection::Broken
    }
}

fn kind(cause: &(dyn StdError + 'static)) -> Option<io::ErrorKind> {
    cause.downcast_ref::<io::Error>().map(io::Error::kind)
}

fn untrusted(cause: &(dyn StdError + 'static)) -> Option<String> {
    use rustls::CertificateError as Wrong;
    let rustls::Error::InvalidCertificate(wrong) = cause.downcast_ref()? else { return None };
    let reason = match wrong {
        // `Other` stands for a self-signed certificate.
        Wrong::UnknownIssuer | Wrong::Other(_) => "it is signed by an authority that this host does not know",
        Wrong::Expired | Wrong::ExpiredContext { .. } => "it has expired",
        Wrong::NotValidYet | Wrong::NotValidYetContext { .. } => {
            "it is not valid yet according to this host's clock"
        }
        Wrong::NotValidForName | Wrong::NotValidForNameContext { .. } => "it is for another host name",
        other => return Some(other.to_string()),
    };
    Some(reason.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_an_io_error_wraps_is_found() {
        let inner = NoAddress::new("reg".into(), io::Error::other("unknown"));
        let outer = io::Error::other(io::Error::other(inner));
        assert!(causes(&outer).any(|cause| cause.is::<NoAddress>()));
    }
}
