//! Removes a stack.

use skep_model::{Change, ConfigId, ObjectKey, SecretId};
use skep_store::View;

use super::contents::unused_contents;
use crate::networks::{other_user, remove_later};
use crate::services::removal;
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Removes a stack's services and networks, and its secrets and configs unless other services use them.
#[derive(Clone, Debug)]
pub struct RemoveStack {
    pub name: String,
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

impl Intent for RemoveStack {
    type Outcome = StackRemoved;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, StackRemoved), ControlError> {
        let name = self.name.as_str();
        let mut changes = Vec::new();
        let mut gone = StackRemoved::default();
        for service in view.stack_services(name) {
            gone.services.push(service.spec.name.clone());
            for route in &service.paused_routes {
                gone.warnings.push(format!(
                    "the maintenance of {route} ends with its stack: the next deployment serves it at once"
                ));
            }
            changes.push(removal(service));
        }
        for network in view.stack_networks(name).into_iter().filter(|network| !network.removing) {
            gone.networks.push(network.spec.name.clone());
            // The caller may have no right to know who that is.
            if other_user(view, network, Some(name)).is_some() {
                gone.warnings.push(format!(
                    "network {} stays until the services and containers outside the stack have left it",
                    network.spec.name
                ));
            }
            changes.push(remove_later(network));
        }
        let (secrets, secret_removals) = unused_contents::<SecretId>(view, name);
        let (configs, config_removals) = unused_contents::<ConfigId>(view, name);
        changes.extend(secret_removals.into_iter().chain(config_removals));
        gone.secrets = secrets;
        gone.configs = configs;
        if let Some(stack) = view.stack_named(name) {
            changes.push(Change::Remove { key: ObjectKey::Stack(stack.id), version: stack.meta.version });
        }
        changes.extend(view.stack_revisions(name).map(|record| Change::Remove {
            key: ObjectKey::StackRevision((record.stack, record.revision)),
            version: record.meta.version,
        }));
        if changes.is_empty() {
            return Err(ControlError::NotFound(format!("nothing found in stack: {name}")));
        }
        changes.extend(skep_plan::kept_revision(view, name));
        Ok((changes, gone))
    }

    /// The data waits for the next deployment.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::LeftData
    }
}
