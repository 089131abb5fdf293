//! Users, access tokens and join tokens that expire.

use crate::{Content, CredentialId, Meta, NodeRole, Rights, Timestamp};

/// Something with which a caller proves who it is. Nothing in it is enough to do so.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Credential {
    pub id: CredentialId,
    pub meta: Meta,
    /// Unique among all kinds.
    pub name: String,
    pub kind: CredentialKind,
    /// A join token has no use for them.
    pub rights: Rights,
    /// The SHA-256 hash of the token, or of a user's invitation.
    pub secret_hash: Content,
    /// A user's Ed25519 key; empty until the invitation is accepted.
    pub public_key: Content,
    pub expires_at: Option<Timestamp>,
    /// How many more nodes may join with a join token; none for any number.
    pub uses_left: Option<u64>,
    pub created_by: String,
    /// When it was last used. Uses shortly after a recorded one are not recorded.
    pub used_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum CredentialKind {
    /// A person with a key.
    User,
    /// A program with a secret.
    Token,
    WorkerJoin,
    ManagerJoin,
}

impl Credential {
    /// When it stops working. An invitation that nobody accepts does so early.
    pub fn end(&self) -> Option<Timestamp> {
        if !self.is_invitation() {
            return self.expires_at;
        }
        let accept_by = self.meta.created_at.plus(crate::limits::INVITATION_VALIDITY);
        Some(self.expires_at.map_or(accept_by, |expiry| expiry.min(accept_by)))
    }

    pub fn has_expired(&self, now: Timestamp) -> bool {
        self.end().is_some_and(|end| end <= now)
    }

    /// Whether it is a user who has no key yet.
    pub fn is_invitation(&self) -> bool {
        self.kind == CredentialKind::User && self.public_key.0.is_empty()
    }
}

impl CredentialKind {
    /// The role of nodes that join with it; none if it is not a join token.
    pub fn joins_as(self) -> Option<NodeRole> {
        match self {
            Self::User | Self::Token => None,
            Self::WorkerJoin => Some(NodeRole::Worker),
            Self::ManagerJoin => Some(NodeRole::Manager),
        }
    }

    /// The noun of the commands that manage it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Token | Self::WorkerJoin | Self::ManagerJoin => "token",
        }
    }
}
