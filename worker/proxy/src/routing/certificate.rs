//! Reads certificates and their keys.

use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

pub(super) fn load(chain: &str, key: &str) -> Result<CertifiedKey, String> {
    let chain: Vec<_> =
        CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<_, _>>().map_err(unreadable)?;
    if chain.is_empty() {
        return Err("there is no certificate: expected a block that begins with BEGIN CERTIFICATE".into());
    }
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes())
        .map_err(|_| "there is no private key: expected one in PEM, without a passphrase")?;
    let key = any_supported_type(&key).map_err(
        |_| "the private key cannot be used: take RSA with 2048 to 4096 bits, P-256, P-384 or Ed25519",
    )?;
    let certified = CertifiedKey::new(chain, key);
    match certified.keys_match() {
        Ok(()) => Ok(certified),
        Err(rustls::Error::InconsistentKeys(_)) => {
            Err("the private key does not belong to the first certificate: the site's own must be first"
                .into())
        }
        Err(error) => Err(unreadable(error)),
    }
}

fn unreadable(error: impl std::fmt::Display) -> String {
    format!("the certificate cannot be read: {error}")
}
