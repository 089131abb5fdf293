//! Checks whether a root signed a node's certificate, by the same rules as TLS.

use std::sync::Arc;
use std::time::Duration;

use rustls::RootCertStore;
use rustls::server::WebPkiClientVerifier;
use rustls_pki_types::{CertificateDer, UnixTime};
use x509_parser::prelude::{FromDer, X509Certificate};

use crate::IdentityError;
use crate::authority::{certificates, first_certificate};

/// Checks a chain (PEM, the node's certificate first) against a root (PEM). The check pretends that the time
/// is the middle of the certificate's validity.
///
/// # Errors
/// When the chain does not lead to the root, or a certificate cannot be read.
pub(crate) fn chain(chain_pem: &str, root_pem: &str) -> Result<(), IdentityError> {
    let chain = certificates(chain_pem)?;
    let root = first_certificate(root_pem, "root certificate")?;
    match chain.split_first() {
        Some((leaf, intermediates)) => hangs_on(leaf, intermediates, root),
        None => Err(IdentityError::unusable("node certificate")(&"there is none")),
    }
}

/// Checks whether a chain leads from the certificate, through some of the intermediates, to this root.
pub(crate) fn hangs_on(
    leaf: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    root: CertificateDer<'static>,
) -> Result<(), IdentityError> {
    let unusable = IdentityError::unusable("node certificate");
    let (_, parsed) = X509Certificate::from_der(leaf).map_err(|error| unusable(&error))?;
    // The start of the validity would not do: the certificate is backdated, and a cross certificate may not
    // have been valid at that time.
    let middle = parsed.validity().not_before.timestamp().midpoint(parsed.validity().not_after.timestamp());
    let at = UnixTime::since_unix_epoch(Duration::from_secs(u64::try_from(middle).unwrap_or_default()));
    let mut roots = RootCertStore::empty();
    roots.add(root).map_err(|error| unusable(&error))?;
    let provider = Arc::new(skep_tls::crypto_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider)
        .build()
        .map_err(|error| unusable(&error))?;
    verifier.verify_client_cert(leaf, intermediates, at).map_err(|error| unusable(&error))?;
    Ok(())
}
