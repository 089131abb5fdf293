//! The swarm's own record: settings, root certificate, join tokens and unlock key.

use std::fmt;

use crate::{CertIssuer, ClusterId, ClusterSpec, HttpKeys, Meta, limits};

/// One swarm.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Cluster {
    pub id: ClusterId,
    pub meta: Meta,
    /// Its settings.
    pub spec: ClusterSpec,
    /// The root certificate and key that sign the members' certificates.
    pub root_ca: RootCa,
    /// A new root that is replacing the current one, if any.
    pub root_rotation: Option<RootRotation>,
    /// Certificates with which members that trust only an earlier root can verify the current one: each holds
    /// a root's key, signed by the previous root. PEM, newest first; see
    /// [`crate::limits::CROSS_CERTIFICATES_MAX`].
    pub cross_certificates: Vec<String>,
    /// The tokens with which new nodes join.
    pub join_tokens: JoinTokens,
    /// Incremented each time the swarm is recovered after losing a majority of managers. Managers of an
    /// earlier epoch are fenced off.
    pub epoch: u64,
    /// Encrypts the keys that managers keep on disk while [`ClusterSpec::autolock`] is set.
    pub unlock_key: UnlockKey,
    /// The format of the swarm's state, which every manager can read. Changes that need a newer one are refused.
    pub format: u32,
    pub http_keys: Option<Box<HttpKeys>>,
    /// Sorted by their stacks.
    pub quotas: Vec<crate::Quota>,
}

/// An unlock key in the form that users see, `SWMKEY-1-...`; empty if there is none. Secret.
#[derive(Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct UnlockKey(pub String);

impl fmt::Debug for UnlockKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(if self.0.is_empty() { "UnlockKey(none)" } else { "UnlockKey(..)" })
    }
}

impl Cluster {
    /// The root that signs new certificates. During a rotation this is the new root, although members trust
    /// the old one until the rotation ends.
    #[must_use]
    pub fn issuing_root(&self) -> &RootCa {
        self.root_rotation.as_ref().map_or(&self.root_ca, |rotation| &rotation.root_ca)
    }

    /// The certificates that are sent along with a new node certificate, PEM. They let members that trust an
    /// older root accept it.
    pub fn intermediates(&self) -> impl Iterator<Item = &str> {
        let newest = self.root_rotation.iter().map(|rotation| rotation.cross_certificate_pem.as_str());
        let earlier = self.cross_certificates.iter().map(String::as_str);
        newest.chain(earlier).take(limits::CROSS_CERTIFICATES_MAX)
    }

    /// Completes the root rotation: the new root and its join tokens replace the old ones. Without a rotation
    /// nothing changes.
    #[must_use]
    pub fn root_rotated(mut self) -> Self {
        let Some(rotation) = self.root_rotation.take() else { return self };
        self.cross_certificates.insert(0, rotation.cross_certificate_pem);
        self.cross_certificates.truncate(limits::CROSS_CERTIFICATES_MAX);
        Self { root_ca: rotation.root_ca, join_tokens: rotation.join_tokens, ..self }
    }
}

/// The root certificate of a swarm.
#[derive(Clone, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RootCa {
    pub certificate_pem: String,
    /// Its private key, PKCS#8 PEM; secret.
    pub key_pem: String,
    /// The issuer as named in the certificates that this root signs; empty in records of older versions.
    pub issuer: CertIssuer,
}

impl fmt::Debug for RootCa {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("RootCa").field("certificate_pem", &self.certificate_pem).finish_non_exhaustive()
    }
}

/// A new root. It replaces the current one as soon as every reachable node has a certificate from it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RootRotation {
    /// The new root.
    pub root_ca: RootCa,
    /// A certificate for the new root's key, signed by the old root, PEM.
    pub cross_certificate_pem: String,
    /// The join tokens that become valid when the rotation ends. Until then the old ones are valid.
    pub join_tokens: JoinTokens,
}

/// The tokens with which new nodes join; secret.
#[derive(Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct JoinTokens {
    /// For workers, `SWMTKN-1-...`.
    pub worker: String,
    /// For managers.
    pub manager: String,
}

impl fmt::Debug for JoinTokens {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("JoinTokens(..)")
    }
}
