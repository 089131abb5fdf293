//! Removes services.

use std::collections::BTreeMap;

use skep_model::{Change, Object, ObjectKey, Service, ServiceId, ServiceSpec, Timestamp};
use skep_store::{Scratch, View};

use super::resolve::find_together;
use super::update::update_spec;
use crate::rules::heir;
use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// Removes a service. Its tasks are stopped and deleted. Of those that go together, the leader ends the dependants first.
#[derive(Clone, Debug)]
pub struct RemoveService {
    pub reference: String,
    /// Other services of its stack that go in the same transaction.
    pub with: Vec<ServiceId>,
}

impl Intent for RemoveService {
    type Outcome = ServiceId;

    /// Docker's clients remove the services of a stack one by one, and carry on after a refusal. So a restricted route does not go with
    /// its service while another one would serve its requests.
    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, ServiceId), ControlError> {
        let removed = Vec::from_iter(find_together(view, &self.reference, &self.with)?);
        let mut changes = Vec::from_iter(removed.iter().map(|service| removal(service)));
        let guarding =
            removed.iter().filter(|service| !FindingCode::OpenedRoute.is_in_label_of(&service.spec));
        let restricted = Vec::from_iter(guarding.flat_map(|service| {
            service
                .served_routes()
                .iter()
                .filter(|route| route.is_restricted())
                .map(move |route| (service, route))
        }));
        if !restricted.is_empty() {
            let mut scratch = Scratch::new(view.clone());
            scratch.apply(changes.clone());
            let (after, mut heirs) = (scratch.view(), BTreeMap::new());
            for (owner, route) in
                restricted.into_iter().filter_map(|(service, route)| heir(&after, service, route))
            {
                heirs
                    .entry(owner.id)
                    .or_insert_with(|| (owner, ServiceSpec::clone(&owner.spec)))
                    .1
                    .routes
                    .push(route);
            }
            for (owner, spec) in heirs.into_values() {
                changes.extend(update_spec(&after, owner, spec.normalized(), context.now));
            }
        }
        Ok((changes, view.find_service(&self.reference)?.id))
    }

    fn findings(&self, decided: &Decision<ServiceId>, _: Timestamp) -> Vec<Finding> {
        let heirs = decided.changes.iter().filter_map(|change| match change {
            Change::Update(Object::Service(new)) => Some((decided.before.service(new.id)?, new)),
            _ => None,
        });
        let findings = heirs.flat_map(|(old, new)| {
            new.spec.routes.iter().filter(|route| !old.spec.routes.contains(route)).map(|route| {
                let text = format!(
                    "It now serves {}, with the same restriction. Its next file decides about that.",
                    route.url()
                );
                Finding::new(FindingCode::KeptRoute, &new.spec.name, text)
            })
        });
        findings.collect()
    }

    /// The data waits for a service of the same name.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::LeftData
    }
}

/// The change that removes a service.
pub(crate) fn removal(service: &Service) -> Change {
    Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }
}
