//! Reads certificates and their keys.

use std::time::{Duration, SystemTime};

use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use x509_parser::extensions::GeneralName;

/// What the first certificate of a chain says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateFacts {
    /// Its DNS names, in lower case.
    pub names: Vec<String>,
    pub not_before: SystemTime,
    pub not_after: SystemTime,
}

/// Checks that a PEM text has a chain, with the leaf first, and the leaf's key. It does not check whether
/// clients trust the chain, nor whether it has expired.
pub fn check_certificate(bundle: &str) -> Result<CertificateFacts, String> {
    let key = load(bundle, bundle)?;
    let leaf = key.end_entity_cert().map_err(unreadable)?;
    let (_, leaf) = x509_parser::parse_x509_certificate(leaf).map_err(unreadable)?;
    let alternatives = leaf.subject_alternative_name().map_err(unreadable)?;
    let mut names = Vec::new();
    for name in alternatives.iter().flat_map(|extension| &extension.value.general_names) {
        if let GeneralName::DNSName(name) = name {
            names.push(name.to_ascii_lowercase());
        }
    }
    if names.is_empty() {
        return Err("the certificate has no DNS name in its subjectAltName, so browsers refuse it".into());
    }
    let time = |seconds: i64| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds.try_into().unwrap_or(0));
    let validity = leaf.validity();
    let (not_before, not_after) =
        (time(validity.not_before.timestamp()), time(validity.not_after.timestamp()));
    Ok(CertificateFacts { names, not_before, not_after })
}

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
