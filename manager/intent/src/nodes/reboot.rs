//! Says what it costs if a node's host reboots. The host does that by itself, so nothing in the store changes.

use std::collections::BTreeMap;

use skep_model::{Availability, Change, Node, NodeId, ServiceSpec, Timestamp};
use skep_plan::groups::protection;
use skep_plan::{stranded_by_drain, user_of};
use skep_store::View;

use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

#[derive(Clone, Debug)]
pub struct RebootNode {
    pub reference: String,
}

impl Intent for RebootNode {
    type Outcome = NodeId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, NodeId), ControlError> {
        Ok((Vec::new(), view.find_node(&self.reference)?.id))
    }

    fn findings(&self, decided: &Decision<NodeId>, now: Timestamp) -> Vec<Finding> {
        let view = &decided.before;
        let Some(node) = view.node(decided.outcome) else { return Vec::new() };
        let mut findings = outages(view, node, now);
        findings.extend(failovers(view, node, now));
        findings
    }
}

fn outages(view: &View, node: &Node, now: Timestamp) -> Vec<Finding> {
    let host = &node.description.hostname;
    let stranded = stranded_by_drain(view, node, now).into_iter();
    let mut down: BTreeMap<&str, String> =
        stranded.filter_map(|(id, why)| Some((&*view.service(id)?.spec.name, why))).collect();
    if node.spec.availability != Availability::Pause {
        let finding = |(name, why)| {
            Finding::new(FindingCode::Interrupted, name, format!("It is down while {host} reboots: {why}."))
        };
        return down.into_iter().map(finding).collect();
    }
    let records = view.data_records().filter(|record| record.node == node.id);
    let with_data = records.filter(|record| user_of(view, record).is_some());
    let services = view.node_wanted(node.id).filter_map(|task| view.service(task.service));
    let tied = services.filter(|service| is_tied_to_host(&service.spec)).map(|service| &*service.spec.name);
    down.extend(with_data.map(|record| &*record.service).chain(tied).map(|name| (name, String::new())));
    let text = format!(
        "{host} is paused, so it would not start there again. First run \"skep node update --availability active {host}\"."
    );
    down.into_keys().map(|name| Finding::new(FindingCode::Stranded, name, &text)).collect()
}

/// Whether it is global, or mounts a path that other hosts may lack.
fn is_tied_to_host(spec: &ServiceSpec) -> bool {
    let container = &spec.task.container;
    spec.mode.is_global()
        || container.mounts.iter().any(|mount| mount.bind_source().is_some() && !container.has_copy_of(mount))
}

fn failovers(view: &View, node: &Node, now: Timestamp) -> Vec<Finding> {
    let records = view.volumes().filter(|record| record.node == node.id && user_of(view, record).is_some());
    let findings = records.filter_map(|record| {
        let (name, service, host) = (&record.name, &record.service, &node.description.hostname);
        let group = view.group_of(node.id, name)?;
        protection(view, now, group, group.volume(name)?).auto_failover.then(|| {
            let text = format!("Volume {name} would fail over while {host} reboots. To prevent that, first run \"skep stop {service}\".");
            Finding::new(FindingCode::LostData, service, text)
        })
    });
    findings.collect()
}
