//! What managers know about node certificates and who issued them.

use crate::Timestamp;

/// The issuer of a certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct CertIssuer {
    /// The issuer's name, DER.
    pub subject: Vec<u8>,
    /// The issuer's public key (SubjectPublicKeyInfo), DER. It tells apart roots that have the same name.
    pub public_key: Vec<u8>,
}

/// What a node last reported about its certificate. The node reports over a connection made with that
/// certificate, so this is the certificate in use, not one that was merely issued.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeCertificate {
    /// Who signed it.
    pub issuer: CertIssuer,
    pub trust_root_pem: String,
    /// When the leader asked the node to get a certificate from another root; none once it has one.
    pub renewal_asked_at: Option<Timestamp>,
}

impl NodeCertificate {
    /// Whether the root with this public key issued the certificate.
    #[must_use]
    pub fn is_of(&self, issuer: &CertIssuer) -> bool {
        self.issuer.public_key == issuer.public_key
    }
}
