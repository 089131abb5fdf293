//! Why the node's place in a swarm could not be changed.

use skep_api::{HostError, HostErrorKind};
use skep_manager::ca::CaError;
use skep_manager::ca::client::CaCallError;
use thiserror::Error;

use crate::error::DaemonError;
use crate::keys::KeyError;
use crate::member::running::MemberError;

/// The error for a node that is already in a swarm.
pub(crate) fn already_member() -> HostError {
    HostError::new(
        HostErrorKind::AlreadyInSwarm,
        "This node is already part of a swarm. Use \"skep swarm leave\" to leave this swarm and join another one.",
    )
}

pub(crate) fn invalid(error: impl std::fmt::Display) -> HostError {
    HostError::new(HostErrorKind::Invalid, error)
}

pub(crate) fn internal(error: impl std::fmt::Display) -> HostError {
    HostError::new(HostErrorKind::Internal, error)
}

/// Why a member could not follow the managers' instructions.
#[derive(Debug, Error)]
pub(crate) enum FollowError {
    #[error("{0}")]
    Ca(#[from] CaCallError),
    #[error("{0}")]
    OwnCa(#[from] CaError),
    #[error("{0}")]
    Records(#[from] DaemonError),
    #[error("{0}")]
    Keys(#[from] KeyError),
    #[error("{0}")]
    Identity(#[from] skep_identity::IdentityError),
    #[error("this node cannot become a manager: {0}")]
    Manager(#[from] MemberError),
    #[error("no manager is known")]
    Nobody,
    #[error("the new certificate is not for the role that this node should have")]
    OtherRole,
    #[error("the new certificate was not signed by the swarm's present root")]
    OtherRoot,
}
