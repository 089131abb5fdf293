//! Users' requests to read or change the cluster's state. Each change is validated and written in one
//! transaction.

mod alerts;
mod api;
mod backup_target;
mod cluster;
#[cfg(test)]
mod cluster_test;
mod content;
mod content_kind;
#[cfg(test)]
mod controlapi_test;
mod credential;
#[cfg(test)]
mod failed_deployment_test;
mod grant;
#[cfg(test)]
mod history_test;
mod job;
mod network;
mod node;
mod one_off;
mod pause;
mod pools;
mod port;
mod purge;
mod quorum_guard;
mod rebalance;
mod root;
#[cfg(test)]
mod root_test;
mod route;
mod service;
mod stack;
mod stack_contents;
mod stack_deploy;
mod stack_order;
mod stack_rollback;
#[cfg(test)]
mod stack_rollback_test;
mod volume;

pub use crate::access::ControlError;
pub use api::ControlApi;
pub use backup_target::{check_backup_target, find_backup_target};
pub use cluster::Rotation;
pub use content::ContentRotated;
pub use content_kind::ContentKind;
pub use credential::{CredentialRequest, credential_for};
pub use network::is_leaving;
pub use pause::Updates;
pub use root::GivenRoot;
pub use service::ServiceRequest;
pub use stack::{StackDeployed, StackRemoved, StackRequest};
pub use stack_contents::ContentsDeployed;
pub use stack_order::Ticket;
pub use stack_rollback::{RevisionRequest, StackRolledBack, find_revision};
pub use volume::find_volume;
