//! How a client proves to a manager who it is: the header `Authorization`.
//!
//! A token is sent as it is. A user signs a value that only the two ends of this TLS connection know (RFC 9266), so the
//! signature is of no use on another one. Users have no certificates, and so can never pass as nodes.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use rustls::ConnectionCommon;
use sha2::{Digest, Sha256};
use skep_model::CredentialId;

use crate::{Access, AccessKind};

const TOKEN_SCHEME: &str = "Bearer";
const KEY_SCHEME: &str = "SkepKey";

/// Identifies one TLS connection.
#[derive(Clone, Copy, Debug)]
pub struct Binding(pub [u8; 32]);

/// What a client has shown. Whether the swarm knows it is for the manager to say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    pub id: CredentialId,
    /// The hash of its token or invitation.
    pub secret_hash: Option<Vec<u8>>,
    /// The public key with which it has signed.
    pub public_key: Option<Vec<u8>>,
}

impl Binding {
    /// None before the handshake has ended.
    pub fn of<Side>(connection: &ConnectionCommon<Side>) -> Option<Self> {
        connection.export_keying_material([0; 32], b"EXPORTER-Channel-Binding", Some(&[])).ok().map(Self)
    }
}

impl Access {
    /// The value of the header on this connection. A key that the swarm does not know yet comes with its invitation.
    pub fn authorization(&self, binding: Binding, invitation: Option<&Self>) -> String {
        let key =
            (self.kind == AccessKind::Key).then(|| Ed25519KeyPair::from_seed_unchecked(&self.secret).ok());
        let Some(key) = key.flatten() else { return format!("{TOKEN_SCHEME} {}", self.reveal()) };
        let (id, signature) = (self.id.value().to_be_bytes(), key.sign(&binding.0));
        let secret = invitation.map_or(&[][..], |invitation| &invitation.secret);
        let bytes = [&id[..], key.public_key().as_ref(), signature.as_ref(), secret].concat();
        format!("{KEY_SCHEME} {}", URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl Proof {
    /// None if the header is malformed, or its signature is not of this connection.
    pub fn read(header: &str, binding: Binding) -> Option<Self> {
        let (scheme, value) = header.split_once(' ')?;
        if scheme.eq_ignore_ascii_case(TOKEN_SCHEME) {
            let token = value.parse().ok().filter(|access: &Access| access.kind == AccessKind::Token)?;
            return Some(Self { id: token.id, secret_hash: Some(token.secret_hash()), public_key: None });
        }
        let bytes = URL_SAFE_NO_PAD.decode(value).ok().filter(|_| scheme.eq_ignore_ascii_case(KEY_SCHEME))?;
        let (id, rest) = bytes.split_first_chunk()?;
        let (key, rest) = rest.split_first_chunk::<32>()?;
        let (signature, secret) = rest.split_first_chunk::<64>()?;
        UnparsedPublicKey::new(&ED25519, key).verify(&binding.0, signature).ok()?;
        Some(Self {
            id: CredentialId::new(u128::from_be_bytes(*id)),
            secret_hash: (!secret.is_empty()).then(|| Sha256::digest(secret).to_vec()),
            public_key: Some(key.to_vec()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::tests::of;

    #[test]
    fn a_signature_counts_only_on_its_connection() {
        let invitation = of(AccessKind::Invitation);
        let header = invitation.new_key().unwrap().authorization(Binding([1; 32]), Some(&invitation));
        let proof = Proof::read(&header, Binding([1; 32])).unwrap();
        assert_eq!((proof.id, proof.secret_hash), (invitation.id, Some(invitation.secret_hash())));
        assert_eq!(Proof::read(&header, Binding([2; 32])), None);
        assert_eq!(Proof::read(&invitation.authorization(Binding([1; 32]), None), Binding([1; 32])), None);
    }
}
