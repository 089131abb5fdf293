//! What all clients have in common.

use std::error::Error;
use std::sync::Arc;

use reqwest::{Client, ClientBuilder};
use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, RootCertStore};

/// The caller adds its time limits and its rule for redirects, which depend on the kind of server.
pub fn client_builder(tls: ClientConfig) -> ClientBuilder {
    Client::builder().tls_backend_preconfigured(tls).user_agent(concat!("skep/", env!("CARGO_PKG_VERSION")))
}

/// Trusts only these authorities. Those that cannot be parsed are left out, since some hosts have such certificates.
///
/// # Errors
/// If the cryptography supports no safe version of TLS.
pub fn tls_trusting(roots: Vec<CertificateDer<'_>>) -> Result<ClientConfig, rustls::Error> {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(roots);
    let builder = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()));
    Ok(builder.with_safe_default_protocol_versions()?.with_root_certificates(store).with_no_client_auth())
}

/// The authorities that this host trusts. Blocks: they may be hundreds of small files.
pub fn system_roots() -> Vec<CertificateDer<'static>> {
    rustls_native_certs::load_native_certs().certs
}

/// The message of an error's last source. The outer ones say only that a request failed.
pub fn innermost(error: &(dyn Error + 'static)) -> String {
    std::iter::successors(Some(error), |&error| error.source()).last().unwrap_or(error).to_string()
}
