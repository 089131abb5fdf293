//! Deploys and removes stacks. Each deployment is one transaction: it is done completely or not at all.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Change, ConfigId, NetworkId, ObjectKey, SecretId, Service, ServiceId, StackId, StackSpec, Transaction,
    validate_stack,
};
use skep_store::{Scratch, View};

use super::network::{other_user, remove_later};
use super::service::removal;
use super::stack_contents::{ContentsDeployed, unused_contents};
use super::stack_deploy::{Deploy, Ids};
use super::{ControlApi, ControlError, RevisionRequest};
use crate::images::RegistryLogins;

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

/// The objects removed with a stack. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackRemoved {
    pub services: Vec<String>,
    pub networks: Vec<String>,
    /// Which of the networks stay for now, and why.
    pub warnings: Vec<String>,
    /// The secrets, except those that other services use.
    pub secrets: Vec<String>,
    /// The configs, except those that other services use.
    pub configs: Vec<String>,
}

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
}

impl From<StackSpec> for StackRequest {
    fn from(spec: StackSpec) -> Self {
        Self { spec, ..Self::default() }
    }
}

impl ControlApi {
    /// Creates or updates a stack according to the spec. With `prune`, removes services and networks of the
    /// stack that the spec does not name.
    ///
    /// # Errors
    /// If the spec is invalid or conflicts with existing objects. Then nothing is changed.
    pub async fn deploy_stack(
        &self,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<StackDeployed, ControlError> {
        let (request, ids) = self.prepare_stack(request.into())?;
        let now = self.env.now();
        self.writer.change(|view| Deploy::new(view, &request, now).run(&ids, prune)).await
    }

    /// What [`Self::deploy_stack`] would do to this view, and the view afterwards. Nothing is changed.
    ///
    /// # Errors
    /// If the deployment would be refused.
    pub fn plan_stack(
        &self,
        view: &View,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<(StackDeployed, View), ControlError> {
        let (request, ids) = self.prepare_stack(request.into())?;
        let (transaction, done) = Deploy::new(view, &request, self.env.now()).run(&ids, prune)?;
        self.writer.check_plan(view, &transaction)?;
        let mut after = Scratch::new(view.clone());
        after.apply(transaction.changes);
        after.apply(
            done.removed.iter().filter_map(|name| view.service_named(name)).map(|service| removal(service)),
        );
        let deployed = after.view();
        for service in done.updated.iter().filter_map(|name| deployed.service_named(name)) {
            let spec = Arc::new(service.spec_after_success());
            after.apply([Change::Update(Service { spec, ..Service::clone(service) }.into())]);
        }
        Ok((done, after.view()))
    }

    fn prepare_stack(&self, mut request: StackRequest) -> Result<(StackRequest, Ids), ControlError> {
        request.spec = request.spec.normalized();
        let spec = &request.spec;
        validate_stack(spec)?;
        let ids = Ids {
            stack: StackId::new(self.env.random().id()),
            networks: spec.networks.iter().map(|_| NetworkId::new(self.env.random().id())).collect(),
            services: spec.services.iter().map(|_| ServiceId::new(self.env.random().id())).collect(),
            secrets: spec.secrets.iter().map(|_| SecretId::new(self.env.random().id())).collect(),
            configs: spec.configs.iter().map(|_| ConfigId::new(self.env.random().id())).collect(),
        };
        Ok((request, ids))
    }

    /// Removes a stack's services and networks, and its secrets and configs unless other services use them.
    ///
    /// # Errors
    /// If nothing belongs to a stack with this name.
    pub async fn remove_stack(&self, name: &str) -> Result<StackRemoved, ControlError> {
        self.writer
            .change(|view| {
                let mut changes = Vec::new();
                let mut gone = StackRemoved::default();
                for service in view.stack_services(name) {
                    gone.services.push(service.spec.name.clone());
                    for route in &service.paused_routes {
                        gone.warnings.push(format!("the maintenance of {route} ends with its stack: the next deployment serves it at once"));
                    }
                    changes.push(removal(service));
                }
                for network in view.stack_networks(name).into_iter().filter(|network| !network.removing) {
                    gone.networks.push(network.spec.name.clone());
                    // The caller may have no right to know who that is.
if other_user(view, network, Some(name)).is_some() {
                        gone.warnings.push(format!("network {} stays until the services and containers outside the stack have left it", network.spec.name));
                    }
                    changes.push(remove_later(network));
                }
                let (secrets, secret_removals) = unused_contents::<SecretId>(view, name);
                let (configs, config_removals) = unused_contents::<ConfigId>(view, name);
                changes.extend(secret_removals.into_iter().chain(config_removals));
                gone.secrets = secrets;
                gone.configs = configs;
                if let Some(stack) = view.stack_named(name) {
                    changes.push(Change::Remove {
                        key: ObjectKey::Stack(stack.id),
                        version: stack.meta.version,
                    });
                }
                changes.extend(view.stack_revisions(name).map(|record| Change::Remove {
                    key: ObjectKey::StackRevision((record.stack, record.revision)),
                    version: record.meta.version,
                }));
                if changes.is_empty() {
                    return Err(ControlError::NotFound(format!("nothing found in stack: {name}")));
                }
                changes.extend(skep_plan::kept_revision(view, name));
                Ok((Transaction { changes }, gone))
            })
            .await
    }
}
