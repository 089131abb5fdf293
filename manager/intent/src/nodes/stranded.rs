//! Finds the services that a change to a node leaves with nowhere to run.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{Availability, Node, NodeState, Service, Timestamp};
use skep_plan::{NodeMatcher, fits_elsewhere, is_host_path, stranded_by_drain, user_of};
use skep_store::View;

use crate::{Finding, FindingCode};

/// The names of the services that only this node can run, and why. A stopped service counts if it has data there, and so does a
/// job that waits for its schedule.
pub(super) fn by_departure<'v>(view: &'v View, node: &Node, now: Timestamp) -> BTreeMap<&'v str, String> {
    // They are down already.
    if node.status.state == NodeState::Down {
        return BTreeMap::new();
    }
    let records = view.data_records().filter(|record| record.node == node.id);
    let with_data = records.filter_map(|record| user_of(view, record));
    let scheduled = view.services().filter(|service| service.spec.schedule.is_some());
    let is_pinned = |service: &Service| {
        !service.spec.mode.is_global()
            && NodeMatcher::new(&service.spec.task.placement).node(node)
            && !fits_elsewhere(view, &service.spec, node)
    };
    let why = if view.node_count() == 1 {
        "the swarm has no other node"
    } else {
        "no other node meets its constraints"
    };
    let pinned = with_data.chain(scheduled).filter(|service| is_pinned(service));
    let running = stranded_by_drain(view, node, now).into_iter();
    pinned
        .map(|service| (service, why.to_owned()))
        .chain(running.filter_map(|(id, why)| Some((view.service(id)?, why))))
        .map(|(service, why)| (service.spec.name.as_str(), why))
        .collect()
}

/// One that is still connecting to a new leader counts.
fn takes_tasks(node: &Node) -> bool {
    node.spec.availability == Availability::Active && node.status.state != NodeState::Down
}

/// For a node that gets other labels or another role. A global service is meant to follow those.
pub(super) fn by_constraints(view: &View, node: &Node, changed: &Node) -> Vec<Finding> {
    if node.status.state == NodeState::Down {
        return Vec::new();
    }
    let host = &node.description.hostname;
    let finding = |service: &Service| {
        let (spec, matcher) = (&service.spec, NodeMatcher::new(&service.spec.task.placement));
        if !matcher.node(node) {
            return None;
        }
        let constraint = matcher.first_unmet(changed)?;
        let mut records =
            view.data_records().filter(|record| record.node == node.id && record.service == spec.name);
        let mut others = view.nodes().filter(|other| other.id != node.id && matcher.node(other));
        let why = if records.any(|record| user_of(view, record).is_some() || is_host_path(view, record)) {
            "its data is there"
        } else if !others.any(|other| takes_tasks(other)) {
            "no other node can take them"
        } else {
            return None;
        };
        let text = format!(
            "Its tasks on {host} would stop and stay down: that node would not meet {constraint}, and {why}."
        );
        Some(Finding::new(FindingCode::Stranded, &spec.name, text))
    };
    let ids = BTreeSet::from_iter(view.node_wanted(node.id).map(|task| task.service));
    let services = ids.into_iter().filter_map(|id| view.service(id));
    services.filter(|service| !service.spec.mode.is_global()).filter_map(|service| finding(service)).collect()
}
