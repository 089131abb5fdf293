//! Deploys a stack.

use std::collections::BTreeMap;

use skep_model::{
    Change, ConfigId, NetworkId, SecretId, ServiceId, StackId, StackSpec, Timestamp, Volume, validate_stack,
};
use skep_plan::{ProjectOrigin, give_homes};
use skep_store::View;

use super::deployment::{Deployment, Ids};
use super::{ContentsDeployed, RevisionRequest};
use crate::project::{Followers, Project};
use crate::rules::storage;
use crate::services::RegistryLogins;
use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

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
    /// The services whose numbers of replicas are not those of the file.
    pub scaled: Vec<String>,
    /// If set, the services get a home.
    pub origin: Option<ProjectOrigin>,
    /// Set if the file was read as Compose reads it.
    pub project: Option<Project>,
    /// Those of the services' [included paths](skep_model::ServiceSpec::included_paths) that are single files on some node.
    pub single_files: Vec<String>,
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
    /// Those about the conventions, places, images and homes that the services have got.
    pub(crate) findings: Vec<Finding>,
}

impl StackDeployed {
    /// Whether there is no release to wait for.
    pub fn is_unchanged(&self) -> bool {
        self.created.is_empty() && self.updated.is_empty() && !self.is_recorded
    }
}

/// Creates or updates a stack according to its spec.
#[derive(Clone, Debug)]
pub struct DeployStack {
    request: StackRequest,
    ids: Ids,
}

impl DeployStack {
    pub fn new(request: StackRequest, random: &dyn Fn() -> u128) -> Self {
        let spec = &request.spec;
        let ids = Ids {
            stack: StackId::new(random()),
            networks: spec.networks.iter().map(|_| NetworkId::new(random())).collect(),
            services: spec.services.iter().map(|_| ServiceId::new(random())).collect(),
            secrets: spec.secrets.iter().map(|_| SecretId::new(random())).collect(),
            configs: spec.configs.iter().map(|_| ConfigId::new(random())).collect(),
        };
        Self { request, ids }
    }

    /// The spec that would be deployed on this view, and what there is to say about how it differs from the request's.
    ///
    /// # Errors
    /// If it is invalid, or a project cannot get its files or images.
    pub fn completed_spec(&self, view: &View) -> Result<(StackSpec, Vec<Finding>), ControlError> {
        self.completed(view).map(|(spec, findings, _)| (spec, findings))
    }

    fn completed(&self, view: &View) -> Result<(StackSpec, Vec<Finding>, Followers), ControlError> {
        let StackRequest { spec, origin, project, .. } = &self.request;
        let (mut spec, mut findings, mut followers) = (spec.clone(), Vec::new(), Followers::new());
        if let Some(project) = project {
            (findings, followers) = project.complete(view, &mut spec, origin.unwrap_or_default())?;
        }
        if let Some(origin) = origin {
            for (service, text) in give_homes(view, &mut spec, *origin) {
                findings.push(Finding::new(FindingCode::IgnoredSetting, &service, text));
            }
        }
        let mut spec = spec.normalized();
        validate_stack(&spec)?;
        for service in &mut spec.services {
            if let Some(deployed) = view.service_named(&service.name) {
                service.inherit_project_labels(&deployed.spec);
            }
        }
        Ok((spec, findings, followers))
    }
}

impl Intent for DeployStack {
    type Outcome = StackDeployed;

    fn changes(
        &self,
        view: &View,
        context: Context<'_>,
    ) -> Result<(Vec<Change>, StackDeployed), ControlError> {
        let (spec, findings, followers) = self.completed(view)?;
        let deployment = Deployment::new(view, &spec, &self.request, context.now);
        let (changes, done) = deployment.run(&self.ids, self.request.prune, followers)?;
        Ok((changes, StackDeployed { findings, ..done }))
    }

    /// A file names its replicas beside their volume.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::SharedVolume && !self.request.scaled.contains(&finding.subject)
    }

    /// A service that is renamed as well is not in the file any more.
    fn has_followed(&self, record: &Volume) -> bool {
        let StackRequest { spec, project, .. } = &self.request;
        let is_renamed = spec.services.iter().all(|service| service.name != record.service);
        let mut followers = project.iter().flat_map(|project| project.followers_of(record));
        followers.any(|service| is_renamed || service == record.service)
    }

    /// Also what the file does not show about its data.
    fn findings(&self, decided: &Decision<StackDeployed>, _: Timestamp) -> Vec<Finding> {
        let Decision { after, outcome: done, .. } = decided;
        let mut findings = done.findings.clone();
        let paths = self.request.project.as_ref().map_or(&[][..], |project| &project.paths);
        for service in after.stack_services(&self.request.spec.name) {
            findings.extend(storage::missing_targets(after, service));
        }
        for service in done.created.iter().chain(&done.updated).filter_map(|name| after.service_named(name)) {
            findings.extend(storage::undecided_mounts(service));
            findings.extend(storage::unsaved_files(service, paths, &self.request.single_files));
            findings.extend(storage::moved_originals(after, service));
            findings.extend(storage::written_anonymous(after, service));
            findings.extend(storage::needed_for_failover(service));
            if service.spec.conventions().expects_shared_volumes && after.node_count() > 1 {
                findings.extend(storage::separate(after, service));
            }
        }
        findings
    }

    fn declared(&self) -> Option<Vec<&str>> {
        let StackRequest { spec, left_out, .. } = &self.request;
        Some(spec.services.iter().map(|service| &service.name).chain(left_out).map(String::as_str).collect())
    }
}
