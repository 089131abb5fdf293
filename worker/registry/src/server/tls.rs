//! TLS settings for one registry.

use std::sync::Arc;

use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::CertificateDer;

use super::certificates::Certificates;
use super::verifier::{Trust, Verifier};

/// Creates TLS settings that trust the system's authorities and those of the registry. For an insecure
/// registry any certificate is accepted.
pub(super) fn config(certificates: Certificates, insecure: bool) -> Result<ClientConfig, rustls::Error> {
    let provider = Arc::new(skep_tls::crypto_provider());
    let trust = if insecure { Trust::All } else { known(certificates.authorities)? };
    let verifier = Verifier { provider: Arc::clone(&provider), trust };
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    match certificates.client {
        Some((chain, key)) => builder.with_client_auth_cert(chain, key),
        None => Ok(builder.with_no_client_auth()),
    }
}

fn known(own: Vec<CertificateDer<'static>>) -> Result<Trust, rustls::Error> {
    let mut roots = RootCertStore::empty();
    let mut certificates = skep_http::system_roots();
    // Some system certificates cannot be parsed. The others are still used.
    roots.add_parsable_certificates(certificates.iter().cloned());
    for certificate in &own {
        roots.add(certificate.clone())?;
    }
    certificates.extend(own);
    Trust::known(roots, certificates)
}
