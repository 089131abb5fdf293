//! The planner that deletes what is no longer needed.

use std::net::Ipv4Addr;

use skep_model::{Attachment, Change, Kind, ObjectKey, ServiceSpec, Timestamp};
use skep_store::{Hold, View};

use super::{records, tasks};
use crate::rounds::reconciler::{Plan, Reconciler};

/// Deletes:
/// - ended tasks that were to be removed
/// - the oldest ended tasks of a slot above the history limit
/// - specs that no task and no revision of a stack refers to any more
/// - removed networks that are no longer in use
/// - attachments of removed nodes
///
/// It keeps a short record of each deleted task, up to a limit for the whole swarm.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reaper;

impl Reconciler for Reaper {
    fn name(&self) -> &'static str {
        "task reaper"
    }

    fn watches(&self) -> &'static [Kind] {
        &[
            Kind::Task,
            Kind::Service,
            Kind::ServiceRelease,
            Kind::Network,
            Kind::Cluster,
            Kind::Node,
            Kind::Attachment,
            Kind::StackRevision,
        ]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        records::forget(view, now, &tasks::deletable(view), &mut plan);
        reap_releases(view, settled, &mut plan);
        reap_networks(view, &mut plan);
        let stray = view.attachments().filter(|attachment| view.node(attachment.node).is_none());
        for attachment in stray {
            plan.group([attachment_gone(attachment)]);
        }
        plan
    }
}

fn reap_releases(view: &View, settled: u64, plan: &mut Plan) {
    let revisions: Vec<_> = match view.services_changed_since(settled) {
        Some(services) => services.into_iter().flat_map(|id| view.service_releases(id)).collect(),
        None => view.releases().collect(),
    };
    for revision in revisions {
        let service = revision.service;
        let version = revision.spec_version;
        let current = match view.service(service) {
            Some(service) => service.spec_version == version || service.may_stand_in(version),
            // The order in which removed services stop follows from their last specs.
            None => {
                view.service_tasks(service).next().is_some()
                    && view.service_releases(service).all(|other| other.spec_version <= version)
            }
        };
        if !current && !view.names_version(service, version) && !view.is_recorded(service, version) {
            let key = ObjectKey::ServiceRelease((service, version));
            plan.group([Change::Remove { key, version: revision.meta.version }]);
        }
    }
}

/// Deletes removed networks once nothing uses them.
fn reap_networks(view: &View, plan: &mut Plan) {
    for network in view.networks().filter(|network| network.removing) {
        let attached = |spec: &ServiceSpec| {
            spec.task.networks.iter().any(|attachment| attachment.target.id() == Some(network.id))
        };
        let in_use =
            view.references().any(|reference| reference.hold <= Hold::Fallback && attached(reference.spec))
                || view.addresses_in_use(network.id, Ipv4Addr::UNSPECIFIED).next().is_some()
                || view.attachments().any(|attachment| attachment.is_on(network.id));
        if !in_use {
            plan.group([Change::Remove {
                key: ObjectKey::Network(network.id),
                version: network.meta.version,
            }]);
        }
    }
}

fn attachment_gone(attachment: &Attachment) -> Change {
    Change::Remove { key: ObjectKey::Attachment(attachment.id), version: attachment.meta.version }
}
