//! What a client needs to reach the managers' API: an access token, an invitation or a user's key.
//!
//! Each is one word: a prefix, then in URL-safe base64 the credential's id, its secret, the subject and public key of the
//! swarm's root certificate, the managers' addresses, and a checksum. With the root's key instead of its digest, a client
//! can follow the cross certificates after a rotation, as nodes do.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::{SecureRandom, SystemRandom};
use rustls::client::Resumption;
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, TrustAnchor};
use sha2::{Digest, Sha256};
use skep_model::CredentialId;
use skep_model::protocol::API_PROTOCOL;
use thiserror::Error;

const CHECKSUM_BYTES: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccessKind {
    Token,
    Invitation,
    /// Its secret is an Ed25519 key that never leaves the client.
    Key,
}

/// A credential with the way to its swarm. Secret.
#[derive(Clone, PartialEq, Eq)]
pub struct Access {
    pub kind: AccessKind,
    pub id: CredentialId,
    /// `host:port`.
    pub managers: Vec<String>,
    pub(crate) secret: [u8; 32],
    root_subject: Vec<u8>,
    root_key: Vec<u8>,
}

/// A text is not an [`Access`]. The message never repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum MalformedAccess {
    #[error("it is a join token for nodes; create an access token with \"skep token create\"")]
    JoinToken,
    #[error("it does not begin with SKEPTKN-1- or SKEPINV-1-")]
    Prefix,
    #[error("it is cut off or damaged; copy it again")]
    Damaged,
}

/// A certificate, key or TLS setting could not be read or made.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("the {what} cannot be used: {reason}")]
pub struct AccessError {
    pub what: &'static str,
    pub reason: String,
}

impl AccessError {
    fn unusable(what: &'static str) -> impl Fn(&dyn fmt::Display) -> Self {
        move |error| Self { what, reason: error.to_string() }
    }
}

impl AccessKind {
    const ALL: [Self; 3] = [Self::Token, Self::Invitation, Self::Key];

    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Token => "SKEPTKN-1-",
            Self::Invitation => "SKEPINV-1-",
            Self::Key => "SKEPKEY-1-",
        }
    }
}

impl Access {
    /// # Errors
    /// If the root certificate (PEM) cannot be read.
    pub fn new(
        kind: AccessKind,
        id: CredentialId,
        secret: [u8; 32],
        root_pem: &str,
    ) -> Result<Self, AccessError> {
        let (mut roots, unusable) = (RootCertStore::empty(), AccessError::unusable("root certificate"));
        let certificate =
            CertificateDer::from_pem_slice(root_pem.as_bytes()).map_err(|error| unusable(&error))?;
        roots.add(certificate).map_err(|error| unusable(&error))?;
        let root = roots.roots.pop().ok_or_else(|| unusable(&"there is none"))?;
        let (root_subject, root_key) = (root.subject.to_vec(), root.subject_public_key_info.to_vec());
        Ok(Self { kind, id, managers: Vec::new(), secret, root_subject, root_key })
    }

    /// A new key for the user whom this invites.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub fn new_key(&self) -> Result<Self, AccessError> {
        let mut secret = [0; 32];
        SystemRandom::new().fill(&mut secret).map_err(|error| AccessError::unusable("new key")(&error))?;
        Ok(Self { kind: AccessKind::Key, secret, ..self.clone() })
    }

    /// What managers store of a token or an invitation.
    pub fn secret_hash(&self) -> Vec<u8> {
        Sha256::digest(self.secret).to_vec()
    }

    /// TLS settings that accept only managers of this swarm, under the name [`skep_model::protocol::SERVER_NAME`].
    ///
    /// # Errors
    /// If TLS 1.3 is not available.
    pub fn tls(&self) -> Result<Arc<ClientConfig>, AccessError> {
        let root = TrustAnchor {
            subject: self.root_subject.clone().into(),
            subject_public_key_info: self.root_key.clone().into(),
            name_constraints: None,
        };
        let mut config = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()))
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| AccessError::unusable("TLS settings")(&error))?
            .with_root_certificates(RootCertStore { roots: vec![root] })
            .with_no_client_auth();
        config.resumption = Resumption::disabled();
        config.alpn_protocols = vec![API_PROTOCOL.to_vec()];
        Ok(Arc::new(config))
    }

    /// The word that users pass on.
    pub fn reveal(&self) -> String {
        let mut bytes = [&self.id.value().to_be_bytes()[..], &self.secret].concat();
        for part in [&self.root_subject[..], &self.root_key, self.managers.join(",").as_bytes()] {
            bytes.extend(u16::try_from(part.len()).unwrap_or(u16::MAX).to_be_bytes());
            bytes.extend(part);
        }
        bytes.extend(checksum(self.kind, &bytes));
        format!("{}{}", self.kind.prefix(), URL_SAFE_NO_PAD.encode(bytes))
    }

    fn decode(kind: AccessKind, text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (bytes, _) = bytes.split_last_chunk().filter(|(bytes, sum)| **sum == checksum(kind, bytes))?;
        let (id, rest) = bytes.split_first_chunk()?;
        let (secret, mut rest) = rest.split_first_chunk()?;
        let mut part = || {
            let (length, after) = rest.split_first_chunk()?;
            let (part, after) = after.split_at_checked(u16::from_be_bytes(*length).into())?;
            rest = after;
            Some(part.to_vec())
        };
        let (root_subject, root_key, managers) = (part()?, part()?, String::from_utf8(part()?).ok()?);
        let managers = managers.split_terminator(',').map(str::to_owned).collect();
        let id = CredentialId::new(u128::from_be_bytes(*id));
        Some(Self { kind, id, managers, secret: *secret, root_subject, root_key })
    }
}

fn checksum(kind: AccessKind, bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    Sha256::new_with_prefix(kind.prefix())
        .chain_update(bytes)
        .finalize()
        .first_chunk()
        .copied()
        .unwrap_or_default()
}

impl FromStr for Access {
    type Err = MalformedAccess;

    fn from_str(text: &str) -> Result<Self, MalformedAccess> {
        let text = text.trim();
        match AccessKind::ALL.into_iter().find_map(|kind| Some((kind, text.strip_prefix(kind.prefix())?))) {
            Some((kind, rest)) => Self::decode(kind, rest).ok_or(MalformedAccess::Damaged),
            None if text.starts_with("SWMTKN-") => Err(MalformedAccess::JoinToken),
            None => Err(MalformedAccess::Prefix),
        }
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "Access({:?}, {})", self.kind, self.id)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use skep_model::Timestamp;

    use super::*;

    pub(crate) fn of(kind: AccessKind) -> Access {
        let root = skep_identity::new_root(Timestamp::from_nanos(1_800_000_000_000_000_000)).unwrap();
        let managers = vec!["10.0.0.1:2377".into(), "[fd00::1]:2377".into()];
        Access {
            managers,
            ..Access::new(kind, CredentialId::new(7), [9; 32], &root.certificate_pem).unwrap()
        }
    }

    #[test]
    fn a_token_is_read_back_whole_or_not_at_all() {
        let token = of(AccessKind::Token);
        let text = token.reveal();
        assert_eq!(format!(" {text}\n").parse(), Ok(token));
        for cut in 0..text.len() {
            assert!(text[..cut].parse::<Access>().is_err(), "{cut}");
        }
        assert_eq!(text.replace("SKEPTKN", "SKEPINV").parse::<Access>(), Err(MalformedAccess::Damaged));
        assert_eq!("SWMTKN-1-a-b".parse::<Access>(), Err(MalformedAccess::JoinToken));
    }
}
