//! Tells a node that is lost from one that an operator has stopped, and links to it what follows from its absence.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_model::{Availability, Bearing, Check, Finding, Node, NodeId, NodeMessage, Timestamp};

use super::{Evidence, nodes};

/// How long a host that has announced its shutdown may take to come back.
const REBOOT: Duration = Duration::from_secs(300);
/// A node's finding names so many of the services and volumes that it affects.
const AFFECTED_SHOWN: usize = 10;

/// Why a node does not answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Absence {
    Lost,
    /// It is expected back soon.
    Announced,
    /// It was taken out of service, so nothing should depend on it.
    Retired,
}

/// A finding for each node that did not answer, or cannot write. It marks those of the other findings that these explain.
pub(super) fn account(evidence: &Evidence<'_>, findings: &mut [Finding]) -> Vec<Finding> {
    let silent =
        evidence.view.nodes().filter(|node| !evidence.answers.contains_key(&node.id) || has_disk_fault(node));
    let silent: BTreeMap<NodeId, _> =
        silent.map(|node| (node.id, (node, absence(node, evidence.now)))).collect();
    let mut affected = BTreeMap::<NodeId, BTreeSet<String>>::new();
    for finding in findings.iter_mut().filter(|finding| finding.bearing == Bearing::Incident) {
        let is_missed = |id: &&NodeId| match silent.get(id) {
            Some((_, Absence::Lost)) => true,
            // Such a node has no alert that could tell of the outage.
            Some((_, Absence::Announced)) => !finding.is_outage,
            Some((_, Absence::Retired)) | None => false,
        };
        for id in finding.nodes.iter().filter(is_missed) {
            affected.entry(*id).or_default().insert(finding.place.clone());
            finding.bearing = Bearing::Explained;
        }
        // A node that nobody reaches has a finding of its own.
        let is_unreachable =
            |id: &NodeId| evidence.view.node(*id).is_some_and(|node| node.status.unreachable);
        if finding.check == Check::Paths && finding.nodes.iter().any(is_unreachable) {
            finding.bearing = Bearing::Explained;
        }
    }
    let mut found = Vec::new();
    for (id, (node, why)) in silent {
        let mut finding = if has_disk_fault(node) {
            nodes::cannot_write(evidence, node)
        } else {
            nodes::silent(evidence, node).about("down")
        };
        let mut names = affected.remove(&id).unwrap_or_default();
        names.remove(&finding.place);
        if !names.is_empty() {
            let shown = Vec::from_iter(names.iter().take(AFFECTED_SHOWN).map(String::as_str)).join(", ");
            finding.cause += &format!(
                "; it affects {shown}{}",
                if names.len() > AFFECTED_SHOWN { " and more" } else { "" }
            );
        }
        finding.bearing = if why == Absence::Lost { Bearing::Incident } else { Bearing::Explained };
        found.push(finding);
    }
    found
}

fn has_disk_fault(node: &Node) -> bool {
    !node.description.disk_fault.is_empty()
}

fn absence(node: &Node, now: Timestamp) -> Absence {
    // A manager is often drained so that it only manages.
    let is_drained = node.spec.availability == Availability::Drain && node.manager.is_none();
    let is_rebooting =
        node.status.message == NodeMessage::ShuttingDown && now.since(node.status.since) < REBOOT;
    if is_drained || node.status.message == NodeMessage::Left {
        Absence::Retired
    } else if is_rebooting || node.is_restarting() {
        Absence::Announced
    } else {
        Absence::Lost
    }
}
