//! Recognizes the failures for which callers have advice.

use std::error::Error;

use rustls::{CertificateError, InvalidMessage};
use skep_tls::tls_error;

/// Whether the server's answer was not TLS, as that of a plain HTTP server.
pub fn is_not_tls(error: &(dyn Error + 'static)) -> bool {
    matches!(tls_error(error), Some(rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType)))
}

/// Whether the server's certificate comes from an authority that the client does not trust.
pub fn is_unknown_issuer(error: &(dyn Error + 'static)) -> bool {
    matches!(tls_error(error), Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)))
}
