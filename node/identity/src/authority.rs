//! Signs node certificates with the swarm's root key.

use std::time::Duration;

use rcgen::{CertificateSigningRequestParams, Issuer, KeyPair};
use rustls_pki_types::{CertificateSigningRequestDer, pem::PemObject};
use sha2::{Digest, Sha256};
use skep_model::{Cluster, ClusterId, NodeId, NodeRole, RootCa, Timestamp};
use x509_parser::prelude::{FromDer, X509CertificationRequest};

use crate::{IdentityError, certificate};

/// Signs the certificates of a swarm's nodes.
#[derive(Debug)]
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// Certificates that are sent along with each signed one, PEM.
    intermediates_pem: String,
}

/// Whom a node's certificate names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subject {
    pub cluster: ClusterId,
    pub node: NodeId,
    pub role: NodeRole,
}

impl Authority {
    /// The authority of a swarm. While the root is being rotated, it signs with the new root's key. Nodes
    /// that still trust the current root, or an earlier one whose cross certificate is still stored, accept
    /// these certificates too.
    ///
    /// # Errors
    /// When the root cannot be read.
    pub fn of(cluster: &Cluster) -> Result<Self, IdentityError> {
        Ok(Self {
            intermediates_pem: cluster.intermediates().collect(),
            ..Self::open(cluster.issuing_root())?
        })
    }

    /// The authority that signs with this root's key.
    ///
    /// # Errors
    /// When the root cannot be read.
    pub fn open(root: &RootCa) -> Result<Self, IdentityError> {
        let unusable = IdentityError::unusable("root certificate");
        let key = KeyPair::from_pem(&root.key_pem).map_err(|error| unusable(&error))?;
        let issuer =
            Issuer::from_ca_cert_pem(&root.certificate_pem, key).map_err(|error| unusable(&error))?;
        Ok(Self { issuer, intermediates_pem: String::new() })
    }

    pub(crate) fn issuer(&self) -> &Issuer<'static, KeyPair> {
        &self.issuer
    }

    /// Signs a node's certificate request (DER). Only the public key is taken from the request. The node's
    /// id, role and swarm come from the caller, so that a node cannot claim another identity. Returns the
    /// certificate and those that are sent along with it, PEM.
    ///
    /// # Errors
    /// When the request is malformed or not signed with its own key.
    pub fn sign(
        &self,
        request_der: &[u8],
        Subject { cluster, node, role }: Subject,
        now: Timestamp,
        valid: Duration,
    ) -> Result<String, IdentityError> {
        let unusable = IdentityError::unusable("certificate request");
        let request = CertificateSigningRequestDer::from(request_der);
        let mut request =
            CertificateSigningRequestParams::from_der(&request).map_err(|error| unusable(&error))?;
        request.params = certificate::leaf(cluster, node, role, now, valid)?;
        let signed = request.signed_by(&self.issuer).map_err(|error| unusable(&error))?;
        Ok(signed.pem() + &self.intermediates_pem)
    }
}

/// SHA-256 of the public key (SubjectPublicKeyInfo) in a certificate request (DER), as 64 hexadecimal digits.
/// The signature of the request proves that the requester has the private key.
///
/// # Errors
/// When the request is malformed or not signed with its own key.
pub fn key_digest(request_der: &[u8]) -> Result<String, IdentityError> {
    // This also checks the signature.
    CertificateSigningRequestParams::from_der(&CertificateSigningRequestDer::from(request_der))
        .map_err(|error| IdentityError::unusable("certificate request")(&error))?;
    let (_, request) = X509CertificationRequest::from_der(request_der)
        .map_err(|error| IdentityError::unusable("certificate request")(&error))?;
    let digest = Sha256::digest(request.certification_request_info.subject_pki.raw);
    Ok(hex::encode(digest))
}

/// All certificates in a PEM text.
pub(crate) fn certificates(
    pem: &str,
) -> Result<Vec<rustls_pki_types::CertificateDer<'static>>, IdentityError> {
    let unusable = IdentityError::unusable("root certificate");
    rustls_pki_types::CertificateDer::pem_slice_iter(pem.as_bytes())
        .map(|certificate| certificate.map_err(|error| unusable(&error)))
        .collect()
}

/// The first certificate in a PEM text.
pub(crate) fn first_certificate(
    pem: &str,
    what: &'static str,
) -> Result<rustls_pki_types::CertificateDer<'static>, IdentityError> {
    rustls_pki_types::CertificateDer::from_pem_slice(pem.as_bytes())
        .map_err(|error| IdentityError::Unusable { what, reason: error.to_string() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{NodeIdentity, Peer, new_root};
    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa};
    use x509_parser::prelude::X509Certificate;

    const NOW: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);
    const HOUR: Duration = Duration::from_secs(3600);

    // TestParseValidateAndSignMaliciousCSR in swarmkit's suite.
    #[test]
    fn a_request_does_not_say_who_the_node_is() {
        let authority = Authority::open(&new_root(NOW).unwrap()).unwrap();
        let mut params = CertificateParams::new(vec!["swarm-manager".to_owned(), "evil".to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, NodeId::new(1).to_string());
        params.distinguished_name.push(DnType::OrganizationalUnitName, "swarm-manager");
        params.distinguished_name.push(DnType::OrganizationName, ClusterId::new(1).to_string());
        params.is_ca = IsCa::ExplicitNoCa;
        let request = params.serialize_request(&KeyPair::generate().unwrap()).unwrap();
        let who = Subject { cluster: ClusterId::new(5), node: NodeId::new(6), role: NodeRole::Worker };
        let signed = authority.sign(request.der(), who, NOW, HOUR).unwrap();
        let der = first_certificate(&signed, "certificate").unwrap();
        let peer = Peer::of(&der).unwrap();
        assert_eq!(Subject { cluster: peer.cluster, node: peer.node, role: peer.role }, who);
        let (_, parsed) = X509Certificate::from_der(&der).unwrap();
        let names = format!("{:?}", parsed.subject_alternative_name().unwrap().unwrap().value);
        assert!(!names.contains("evil") && !names.contains("swarm-manager"), "{names}");
        assert!(!parsed.is_ca());
        // A request for a certificate that could itself sign others.
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        if let Ok(request) = params.serialize_request(&KeyPair::generate().unwrap())
            && let Ok(signed) = authority.sign(request.der(), who, NOW, HOUR)
        {
            let der = first_certificate(&signed, "certificate").unwrap();
            assert!(!X509Certificate::from_der(&der).unwrap().1.is_ca());
        }
    }

    #[test]
    fn a_request_that_its_key_did_not_sign_is_refused() {
        let authority = Authority::open(&new_root(NOW).unwrap()).unwrap();
        let (_, mut request) = NodeIdentity::request().unwrap();
        let last = request.len() - 1;
        request[last] ^= 1;
        let who = Subject { cluster: ClusterId::new(5), node: NodeId::new(6), role: NodeRole::Worker };
        assert!(authority.sign(&request, who, NOW, HOUR).is_err());
        assert!(key_digest(&request).is_err());
    }
}
