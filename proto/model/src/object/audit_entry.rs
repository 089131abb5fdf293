//! An entry of the audit log.

use crate::{AuditId, Meta, Timestamp, limits};

/// Who did what. It never changes, and has names only: no secret, environment or command argument.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AuditEntry {
    /// Sorts by class, then by time ([`AuditClass::id`]).
    pub id: AuditId,
    /// It was created at the time of the request.
    pub meta: Meta,
    pub user: String,
    /// The caller's address, or the socket.
    pub source: String,
    /// The host name of the manager that was called.
    pub manager: String,
    /// Like `stack deploy`.
    pub action: String,
    /// The name of what it was done to.
    pub target: String,
    /// Empty if it concerns no stack.
    pub stack: String,
    pub result: AuditResult,
    /// The objects that were changed, or why it was refused.
    pub detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum AuditResult {
    /// The change was written, together with this entry.
    Changed,
    /// The request was let through; it is no change to the swarm's state.
    Allowed,
    /// The caller lacks a right.
    Denied,
    Failed,
}

/// Each class is bounded by itself, so that refusals never push changes out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditClass {
    Change,
    Access,
    Refusal,
}

impl AuditClass {
    pub const ALL: [Self; 3] = [Self::Change, Self::Access, Self::Refusal];

    /// The id of an entry: 8 bits of class, 64 of time and 56 random ones. Stored entries depend on the result.
    pub fn id(self, at: Timestamp, random: u64) -> AuditId {
        AuditId::new((self as u128) << 120 | u128::from(at.as_nanos()) << 56 | u128::from(random >> 8))
    }

    pub fn of(id: AuditId) -> Self {
        Self::ALL.get((id.value() >> 120) as usize).copied().unwrap_or(Self::Refusal)
    }

    /// All ids for which [`Self::of`] returns this class.
    pub fn ids(self) -> std::ops::RangeInclusive<AuditId> {
        let first = (self as u128) << 120;
        let last = if self == Self::Refusal { u128::MAX } else { first + (1 << 120) - 1 };
        AuditId::new(first)..=AuditId::new(last)
    }

    /// How many entries are kept. Every manager drops the same ones, so a change here needs a new data format.
    pub fn kept(self) -> usize {
        match self {
            Self::Change => limits::AUDIT_CHANGES_KEPT,
            Self::Access | Self::Refusal => limits::AUDIT_OTHERS_KEPT,
        }
    }
}

impl AuditResult {
    pub fn class(self) -> AuditClass {
        match self {
            Self::Changed => AuditClass::Change,
            Self::Allowed => AuditClass::Access,
            Self::Denied | Self::Failed => AuditClass::Refusal,
        }
    }

    pub const fn word(self) -> &'static str {
        match self {
            Self::Changed => "changed",
            Self::Allowed => "allowed",
            Self::Denied => "denied",
            Self::Failed => "failed",
        }
    }
}
