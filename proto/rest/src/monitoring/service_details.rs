//! The settings and releases of services. Docker's API does not have this.
//!
//! In these specs, networks, secrets and configs have names and no ids.

use serde::{Deserialize, Serialize};

use crate::{ServiceSpec, Setting, SettingChange};

/// The answer to `GET /overview/services/{id}`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceDetails {
    pub spec: ServiceSpec,
    /// The spec that a rollback returns to.
    pub rollback: Option<ServiceSpec>,
    /// The spec in the words of stack files.
    pub settings: Vec<Setting>,
    /// What a rollback changes.
    pub rollback_changes: Vec<SettingChange>,
    /// Oldest first.
    pub releases: Vec<Release>,
}

/// A version of a service's spec. It is known as long as a task with it, or the record of one, is kept.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Release {
    /// The id of the service.
    pub service: String,
    /// From 1. Scaling makes no new version.
    pub version: u64,
    /// Seconds since 1970.
    pub at: u64,
    pub image: String,
    /// None if it is no longer kept, and in `GET /overview/releases`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spec: Option<ServiceSpec>,
    /// How it differs from the release before it in the list; none if one of the two specs is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<SettingChange>>,
}

/// A service before and after a deployment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SpecChange {
    /// None if the service is created.
    pub before: Option<ServiceSpec>,
    /// None if the service is removed.
    pub after: Option<ServiceSpec>,
}
