//! The history of a stack: one record for each revision.

use std::fmt;

use crate::{
    Content, Meta, NetworkId, NetworkSpec, Redactable, ReleasePolicy, ServiceId, StackId, Timestamp,
};

/// What a stack ran after one change, and how that change ended. It keeps the specs that it names in the store, and with
/// them their images, secrets and configs.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct StackRevision {
    /// Follows from the name ([`Self::id_of`]): a stack of Docker's client has no object of its own.
    pub stack: StackId,
    /// From 1.
    pub revision: u64,
    pub meta: Meta,
    /// The stack's name.
    pub name: String,
    pub at: Timestamp,
    pub cause: RevisionCause,
    /// The revision that a rollback returned to; otherwise 0.
    pub restores: u64,
    /// What the user said about it.
    pub message: String,
    /// Who made it; empty if the swarm did, or if that is not known.
    pub user: String,
    pub policy: ReleasePolicy,
    /// Whether it succeeds although new services fail their health checks, as `docker compose up` does without `--wait`.
    pub accepts_unhealthy: bool,
    /// Sorted by name.
    pub services: Vec<RecordedService>,
    /// The stack's own networks, and the others that its services use.
    pub networks: Vec<RecordedNetwork>,
    pub outcome: RevisionOutcome,
    /// Why it failed.
    pub error: Redactable,
    /// When the outcome was known.
    pub ended_at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RecordedService {
    pub name: String,
    pub id: ServiceId,
    /// Names its [`crate::ServiceRelease`].
    pub spec_version: u64,
    /// As deployed, if the service is replicated. Scaling is no part of the history.
    pub replicas: Option<u64>,
    /// For a rollback that has to create the service again.
    pub registry_login: Content,
    /// Whether the outcome depends on it, because it was changed.
    pub watched: bool,
    /// Whether that change was a rollback of this service alone.
    pub rolled_back: bool,
}

#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RecordedNetwork {
    pub id: NetworkId,
    pub spec: NetworkSpec,
}

/// What made a revision.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum RevisionCause {
    #[default]
    Deployment,
    Rollback,
    /// The leader took a failed deployment back.
    AutomaticRollback,
    /// Single services were changed, for example by `service update` or Docker's client.
    ServiceChange,
    /// Single services were rolled back by their `failure_action`.
    ServiceRollback,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum RevisionOutcome {
    #[default]
    InProgress,
    Succeeded,
    Failed,
    /// It failed, and the leader took it back.
    RolledBack,
    /// Another one came before it had ended.
    Superseded,
}

impl StackRevision {
    /// The id under which the records of the stack with this name are stored.
    pub fn id_of(name: &str) -> StackId {
        StackId::new(crate::base::hashed(name.bytes()))
    }

    pub fn service(&self, name: &str) -> Option<&RecordedService> {
        self.services.get(self.services.binary_search_by(|service| service.name.as_str().cmp(name)).ok()?)
    }
}

impl RevisionCause {
    /// Whether it set the whole stack at once.
    pub fn sets_whole_stack(self) -> bool {
        matches!(self, Self::Deployment | Self::Rollback | Self::AutomaticRollback)
    }
}

impl fmt::Display for RevisionCause {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Deployment => "deploy",
            Self::Rollback => "rollback",
            Self::AutomaticRollback => "automatic rollback",
            Self::ServiceChange => "service update",
            Self::ServiceRollback => "service rollback",
        })
    }
}

impl fmt::Display for RevisionOutcome {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::InProgress => "in progress",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::RolledBack => "rolled back",
            Self::Superseded => "superseded",
        })
    }
}
