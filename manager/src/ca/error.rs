//! Errors of the certificate authority.

use skep_identity::IdentityError;
use skep_model::NodeId;
use skep_store::WriteError;
use thiserror::Error;

/// A node could not be admitted or got no certificate.
#[derive(Debug, Error)]
pub enum CaError {
    /// This manager does not know the swarm yet, or is not up to date.
    #[error("this manager is not ready: it has not caught up with the other managers yet; try again")]
    NotReady,
    /// The join token does not belong to this swarm, or is no longer valid.
    #[error(
        "invalid join token: it may have been rotated, expired or used up; ask a manager for the current one with \"skep swarm join-token\""
    )]
    Token,
    /// The new manager cannot be reached at its advertised address.
    #[error(
        "could not connect to the new manager at its advertised address {address}: {reason}. All managers must reach each \
         other: open that port, or name the right address with --advertise-addr"
    )]
    NotReached {
        /// The advertised address.
        address: String,
        /// The connection error.
        reason: String,
    },
    /// The node's version is too old for a manager of this swarm.
    #[error(
        "this host's version of Skep is too old for a manager of this swarm: it reads format {own}, the swarm uses {wanted}. \
         Install the version that the other managers have; it can join as a worker now"
    )]
    TooOld {
        /// The newest format that the node can read.
        own: u32,
        /// The format that the swarm uses.
        wanted: u32,
    },
    /// The node does not exist, or was removed.
    #[error(
        "node {0} is not part of the swarm (any more): let it leave with \"skep swarm leave --force\" and join again"
    )]
    UnknownNode(NodeId),
    /// The key does not match the node's recorded key.
    #[error(
        "node {0} has another key than this one: let it leave with \"skep swarm leave --force\" and join again"
    )]
    OtherKey(NodeId),
    /// A certificate request or certificate is invalid.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The store could not be written.
    #[error(transparent)]
    Write(#[from] WriteError),
}
