//! A node's certificate and private key, and the root certificate that it trusts.

use std::fmt;

use rcgen::{CertificateParams, KeyPair};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use skep_model::{CertIssuer, ClusterId, NodeId, NodeRole};

use crate::{IdentityError, Peer, root, verify};

/// A node's certificate and private key, and the root certificate that it trusts.
#[derive(Clone)]
pub struct NodeIdentity {
    /// The node's certificate, followed by the cross certificates that link it to earlier roots, PEM.
    pub certificate_pem: String,
    /// The node's private key, PKCS#8 PEM. Secret.
    pub key_pem: String,
    /// The root certificate of its swarm, PEM.
    pub root_pem: String,
}

impl fmt::Debug for NodeIdentity {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("NodeIdentity").finish_non_exhaustive()
    }
}

impl NodeIdentity {
    /// A new private key (PEM) and a certificate request for it (DER).
    ///
    /// # Errors
    /// When the machine cannot create keys.
    pub fn request() -> Result<(String, Vec<u8>), IdentityError> {
        let unusable = IdentityError::unusable("node key");
        let key = crate::key::new_key().map_err(|error| unusable(&error))?;
        let request =
            CertificateParams::default().serialize_request(&key).map_err(|error| unusable(&error))?;
        Ok((key.serialize_pem(), request.der().to_vec()))
    }

    /// A certificate request (DER) for an existing private key (PEM). By keeping its key, a node can always
    /// prove that it is the same node.
    ///
    /// # Errors
    /// When the key cannot be read.
    pub fn request_over(key_pem: &str) -> Result<Vec<u8>, IdentityError> {
        let unusable = IdentityError::unusable("node key");
        let key = KeyPair::from_pem(key_pem).map_err(|error| unusable(&error))?;
        let request =
            CertificateParams::default().serialize_request(&key).map_err(|error| unusable(&error))?;
        Ok(request.der().to_vec())
    }

    /// The node's identity as its certificate states it.
    ///
    /// # Errors
    /// When the certificate does not state it.
    pub fn peer(&self) -> Result<Peer, IdentityError> {
        Peer::of(&self.certificate()?)
    }

    /// The node's id.
    ///
    /// # Errors
    /// When the certificate does not state it.
    pub fn node(&self) -> Result<NodeId, IdentityError> {
        Ok(self.peer()?.node)
    }

    /// The swarm's id and the node's role.
    ///
    /// # Errors
    /// When the certificate does not state them.
    pub fn membership(&self) -> Result<(ClusterId, NodeRole), IdentityError> {
        let peer = self.peer()?;
        Ok((peer.cluster, peer.role))
    }

    /// Who signed the certificate: the owner of one of the certificates sent along with it, or the root.
    ///
    /// # Errors
    /// When none of them did, or a certificate cannot be read.
    pub fn issuer(&self) -> Result<CertIssuer, IdentityError> {
        let (leaf, chain) = (self.certificate()?, self.chain()?);
        let candidates = chain.into_iter().skip(1).chain(self.roots()?);
        for candidate in candidates {
            if verify::hangs_on(&leaf, &[], candidate.clone()).is_ok() {
                return root::issuer_of_der(&candidate);
            }
        }
        Err(IdentityError::unusable("node certificate")(
            &"it was not signed by the root that the node trusts",
        ))
    }

    /// The certificate, followed by those that are sent along with it.
    pub(crate) fn chain(&self) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
        crate::authority::certificates(&self.certificate_pem)
    }

    pub(crate) fn certificate(&self) -> Result<CertificateDer<'static>, IdentityError> {
        crate::authority::first_certificate(&self.certificate_pem, "node certificate")
    }

    /// The root certificates.
    pub(crate) fn roots(&self) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
        crate::authority::certificates(&self.root_pem)
    }

    pub(crate) fn key(&self) -> Result<PrivateKeyDer<'static>, IdentityError> {
        PrivateKeyDer::from_pem_slice(self.key_pem.as_bytes())
            .map_err(|error| IdentityError::unusable("node key")(&error))
    }
}
