//! Reports hosts that claim to be a node which runs elsewhere.

use std::time::Duration;

use skep_model::{Check, ClonedHost, Finding};

use super::Evidence;

/// For how long after its last stored attempt a host is reported.
const RECENT: Duration = Duration::from_secs(180);

pub(super) fn findings(evidence: &Evidence<'_>) -> Vec<Finding> {
    let all = evidence.view.nodes().flat_map(|node| node.status.clones.iter().map(move |own| (node.id, own)));
    let recent = all.filter(|(_, own)| evidence.now.since(own.tried_at) < RECENT);
    recent.map(|(node, own)| finding(&evidence.name(node), own)).collect()
}

fn finding(name: &str, ClonedHost { hostname, address, confirmed, .. }: &ClonedHost) -> Finding {
    let moved =
        if *confirmed { "" } else { "if the node was moved there, wait until it is down; otherwise " };
    Finding::warning(Check::Managers, format!("{hostname} at {address} is a copy of {name}, and is refused"))
        .cause("its machine was cloned or its data directory copied, with the node's key")
        .fix(format!("{moved}run \"skep swarm leave --force\" on {address}, and join it as a new node"))
        .at(name)
        .about(format!("copy-{address}"))
}
