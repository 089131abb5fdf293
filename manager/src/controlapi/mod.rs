//! Users' requests to read or change the cluster's state. Each change is validated and written in one
//! transaction. Those for services, stacks and nodes are intents (crate skep-intent), which `intents.rs` carries out.

mod alerts;
mod api;
mod backup_target;
mod cluster;
#[cfg(test)]
mod cluster_test;
mod content;
#[cfg(test)]
mod controlapi_test;
mod credential;
#[cfg(test)]
mod failed_deployment_test;
mod grant;
#[cfg(test)]
mod history_test;
mod intents;
#[cfg(test)]
mod intents_test;
mod job;
mod network;
mod node;
mod one_off;
mod pause;
mod pools;
mod purge;
mod rebalance;
mod root;
#[cfg(test)]
mod root_test;
mod route;
#[cfg(any(test, feature = "testing"))]
mod shorthands;
#[cfg(test)]
mod stack_contents_test;
#[cfg(test)]
mod stack_rollback_test;
mod volume;

pub use api::ControlApi;
pub use backup_target::{check_backup_target, find_backup_target};
pub use cluster::Rotation;
pub use content::ContentRotated;
pub use credential::{CredentialRequest, credential_for};
pub use pause::Updates;
pub use root::GivenRoot;
pub use skep_intent::ControlError;
pub use skep_intent::contents::ContentKind;
pub use skep_intent::networks::is_leaving;
pub use skep_intent::services::ServiceRequest;
pub use skep_intent::stacks::{
    ContentsDeployed, RevisionRequest, StackDeployed, StackRemoved, StackRequest, StackRolledBack, Ticket,
    find_revision,
};
pub use volume::find_volume;
