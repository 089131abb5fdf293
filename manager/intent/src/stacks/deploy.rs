//! Deploys a stack.

use std::collections::BTreeMap;

use skep_model::{Change, ConfigId, NetworkId, SecretId, ServiceId, StackId, StackSpec, validate_stack};
use skep_store::View;

use super::deployment::{Deployment, Ids};
use super::{ContentsDeployed, RevisionRequest};
use crate::services::RegistryLogins;
use crate::{Context, ControlError, FindingCode, Intent};

/// A user's request for a stack.
#[derive(Clone, Debug, Default)]
pub struct StackRequest {
    pub spec: StackSpec,
    /// Registry logins by service name. Services keep their logins for other registries.
    pub registry_logins: BTreeMap<String, RegistryLogins>,
    pub revision: RevisionRequest,
    /// The services whose tasks are replaced even if nothing has changed.
    pub recreate: Vec<String>,
    /// See [`skep_model::StackRevision::accepts_unhealthy`].
    pub accepts_unhealthy: bool,
    /// Whether the stack's services and networks that the spec does not name are removed.
    pub prune: bool,
    /// The services that are in the file, but not part of this deployment. They are not pruned.
    pub left_out: Vec<String>,
}

impl From<StackSpec> for StackRequest {
    fn from(spec: StackSpec) -> Self {
        Self { spec, ..Self::default() }
    }
}

/// The result of a deployment. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackDeployed {
    /// Number of the stack's revision, from 1. It stays the same if nothing changed.
    pub revision: u64,
    /// Whether it has made a revision whose outcome says how the deployment ends.
    pub is_recorded: bool,
    /// New services.
    pub created: Vec<String>,
    /// Changed services.
    pub updated: Vec<String>,
    /// Services without changes.
    pub unchanged: Vec<String>,
    /// Services that the file no longer names. They are removed at the latest when the release has succeeded.
    pub removed: Vec<String>,
    /// Services of the stack that the file does not name, but that were kept because no pruning was
    /// requested.
    pub kept: Vec<String>,
    /// New networks.
    pub networks: Vec<String>,
    /// The result for its secrets.
    pub secrets: ContentsDeployed,
    /// The result for its configs.
    pub configs: ContentsDeployed,
}

/// Creates or updates a stack according to its spec.
#[derive(Clone, Debug)]
pub struct DeployStack {
    request: StackRequest,
    ids: Ids,
}

impl DeployStack {
    /// # Errors
    /// If the spec is invalid.
    pub fn new(mut request: StackRequest, random: &dyn Fn() -> u128) -> Result<Self, ControlError> {
        request.spec = request.spec.normalized();
        let spec = &request.spec;
        validate_stack(spec)?;
        let ids = Ids {
            stack: StackId::new(random()),
            networks: spec.networks.iter().map(|_| NetworkId::new(random())).collect(),
            services: spec.services.iter().map(|_| ServiceId::new(random())).collect(),
            secrets: spec.secrets.iter().map(|_| SecretId::new(random())).collect(),
            configs: spec.configs.iter().map(|_| ConfigId::new(random())).collect(),
        };
        Ok(Self { request, ids })
    }
}

impl Intent for DeployStack {
    type Outcome = StackDeployed;

    fn changes(
        &self,
        view: &View,
        context: Context<'_>,
    ) -> Result<(Vec<Change>, StackDeployed), ControlError> {
        let mut spec = self.request.spec.clone();
        for service in &mut spec.services {
            if let Some(deployed) = view.service_named(&service.name) {
                service.inherit_project_labels(&deployed.spec);
            }
        }
        Deployment::new(view, &spec, &self.request, context.now).run(&self.ids, self.request.prune)
    }

    /// A file names its replicas beside their volume.
    fn asks_for(&self, code: FindingCode) -> bool {
        code == FindingCode::SharedVolume
    }

    fn declared(&self) -> Option<Vec<&str>> {
        let StackRequest { spec, left_out, .. } = &self.request;
        Some(spec.services.iter().map(|service| &service.name).chain(left_out).map(String::as_str).collect())
    }
}
