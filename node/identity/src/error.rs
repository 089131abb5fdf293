//! Errors about certificates and keys.

use rustls::CertificateError;
use thiserror::Error;

/// A certificate, key or token that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum IdentityError {
    /// A certificate, key or token could not be created or read.
    #[error("the {what} cannot be used: {reason}")]
    Unusable {
        /// What cannot be used, e.g. `root certificate`.
        what: &'static str,
        reason: String,
    },
    /// The peer's certificate does not say who the peer is.
    #[error("the peer's certificate does not say {what}")]
    Nameless {
        /// What is missing.
        what: &'static str,
    },
}

/// Whether a call failed because the peer's certificate was not signed by a root that this side trusts.
pub fn is_unknown_root(error: &(dyn std::error::Error + 'static)) -> bool {
    let mut cause = Some(error);
    while let Some(error) = cause {
        let inner = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        let tls = inner.and_then(|inner| inner.downcast_ref::<rustls::Error>());
        if let Some(rustls::Error::InvalidCertificate(reason)) = tls.or(error.downcast_ref()) {
            // Two roots may have the same name. Then only the signature shows that the certificate belongs to
            // another root.
            return matches!(reason, CertificateError::UnknownIssuer | CertificateError::BadSignature);
        }
        cause = error.source();
    }
    false
}

impl IdentityError {
    pub(crate) fn unusable(what: &'static str) -> impl Fn(&dyn std::fmt::Display) -> Self {
        move |error| Self::Unusable { what, reason: error.to_string() }
    }
}
