//! Finds the services that a change to a node leaves with nowhere to run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{Availability, Node, NodeState, Service, Timestamp};
use skep_plan::{NodeMatcher, fits_elsewhere, stranded_by_drain, user_of};
use skep_store::View;

use crate::{Finding, FindingCode};

/// The names of the services that only this node can run, and why. A stopped service counts if it has data there, and so does a
/// job that waits for its schedule.
pub(super) fn by_departure<'v>(view: &'v View, node: &Node, now: Timestamp) -> BTreeMap<&'v str, String> {
    // They are down already.
    if node.status.state == NodeState::Down {
        return BTreeMap::new();
    }
    let why = |service: &Service| {
        let matcher = NodeMatcher::new(&service.spec.task.placement);
        let why =
            if service.spec.mode.is_global() || !matcher.node(node) || can_go_elsewhere(view, &matcher, node)
            {
                return None;
            } else if view.node_count() == 1 {
                "the swarm has no other node"
            } else if fits_elsewhere(view, &service.spec, node) {
                "the other nodes that could run it are paused, drained or down"
            } else {
                "no other node meets its constraints"
            };
        Some(why.to_owned())
    };
    let running = stranded_by_drain(view, node, now).into_iter();
    expected_on(view, node)
        .filter_map(|service| Some((service, why(service)?)))
        .chain(running.filter_map(|(id, why)| Some((view.service(id)?, why))))
        .map(|(service, why)| (service.spec.name.as_str(), why))
        .collect()
}

/// The services that may run on the node without having a task there: those with data on it, and jobs with a schedule.
fn expected_on<'v>(view: &'v View, node: &Node) -> impl Iterator<Item = &'v Arc<Service>> {
    let id = node.id;
    let records = view.data_records().filter(move |record| record.node == id);
    let scheduled = view.services().filter(|service| service.spec.schedule.is_some());
    records.filter_map(|record| user_of(view, record)).chain(scheduled)
}

/// A node that is still connecting to a new leader counts.
fn can_go_elsewhere(view: &View, matcher: &NodeMatcher, node: &Node) -> bool {
    let takes_tasks = |other: &Node| {
        other.spec.availability == Availability::Active && other.status.state != NodeState::Down
    };
    view.nodes().any(|other| other.id != node.id && matcher.node(other) && takes_tasks(other))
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
        let why = if records.any(|record| user_of(view, record).is_some()) {
            "its data is there"
        } else if !can_go_elsewhere(view, &matcher, node) {
            "no other node can take its tasks"
        } else {
            return None;
        };
        let text = format!("It would have nowhere to run: {host} would not meet {constraint}, and {why}.");
        Some(Finding::new(FindingCode::Stranded, &spec.name, text))
    };
    let running = view.node_wanted(node.id).map(|task| task.service);
    let ids = BTreeSet::from_iter(running.chain(expected_on(view, node).map(|service| service.id)));
    let services = ids.into_iter().filter_map(|id| view.service(id));
    services.filter(|service| !service.spec.mode.is_global()).filter_map(|service| finding(service)).collect()
}
