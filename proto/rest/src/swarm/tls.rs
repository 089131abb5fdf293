//! Information about a trusted root certificate and an issuer.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use skep_model::{CertIssuer, Cluster, NodeCertificate};

/// The trusted root certificate and the issuer of certificates: for a swarm as configured, or for a node as
/// reported.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TlsInfo {
    /// The trusted root certificate, PEM.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub trust_root: String,
    /// The issuer's name, DER in base64.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cert_issuer_subject: String,
    /// The issuer's public key, DER in base64.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cert_issuer_public_key: String,
}

impl TlsInfo {
    fn new(trust_root_pem: &str, issuer: &CertIssuer) -> Self {
        Self {
            trust_root: trust_root_pem.to_owned(),
            cert_issuer_subject: STANDARD.encode(&issuer.subject),
            cert_issuer_public_key: STANDARD.encode(&issuer.public_key),
        }
    }

    /// Whether both have the same issuer.
    #[must_use]
    pub fn same_issuer(&self, other: &Self) -> bool {
        self.cert_issuer_subject == other.cert_issuer_subject
            && self.cert_issuer_public_key == other.cert_issuer_public_key
    }
}

impl From<&Cluster> for TlsInfo {
    /// During a root rotation, the old root is still trusted but the new one issues certificates.
    fn from(cluster: &Cluster) -> Self {
        Self::new(&cluster.root_ca.certificate_pem, &cluster.issuing_root().issuer)
    }
}

impl From<&NodeCertificate> for TlsInfo {
    fn from(certificate: &NodeCertificate) -> Self {
        Self::new(&certificate.trust_root_pem, &certificate.issuer)
    }
}
