//! Finds settings of the swarm that should not stay as they are.

use skep_model::{Check, Finding, Node, NodeRole, Subnet};
use skep_store::View;

pub(super) fn findings(view: &View) -> impl Iterator<Item = Finding> {
    let findings = [few_managers(view), plain_traffic(view), unfinished_upgrade(view)];
    findings.into_iter().flatten().map(|it| it.at("swarm").advice())
}

fn few_managers(view: &View) -> Option<Finding> {
    let nodes = view.nodes().count();
    let managers = view.nodes().filter(|node| node.spec.role == NodeRole::Manager).count();
    let (title, fix) = match (managers, nodes) {
        (1, 3..) => ("the swarm has only one manager", "promote two workers with \"skep node promote\""),
        (2, 3..) => ("the swarm has only two managers", "promote a worker with \"skep node promote\""),
        (2, _) => ("the swarm has only two managers", "add a third with \"skep node add\", or demote one"),
        _ => return None,
    };
    let cause = "with fewer than three, nothing can be changed or rescheduled while a manager is down";
    Some(Finding::warning(Check::Managers, title).cause(cause).fix(fix).about("quorum"))
}

fn plain_traffic(view: &View) -> Option<Finding> {
    if view.cluster()?.spec.encrypt_networks || view.nodes().nth(1).is_none() {
        return None;
    }
    let mut addresses = view.nodes().filter_map(|node| Some((&node.description.hostname, node.data_path()?)));
    let (name, address) = addresses.find(|(_, address)| Subnet::single(*address).is_public())?;
    let finding = Finding::warning(Check::Network, "traffic between the nodes is not encrypted")
        .cause(format!("others may read it on its way, since {name} has the public address {address}"))
        .fix("open UDP port 4790 (the data path port + 1) between the nodes, and run \"skep swarm update --encrypt-networks\"");
    Some(finding.about("encryption"))
}

fn unfinished_upgrade(view: &View) -> Option<Finding> {
    let finding = Finding::warning(Check::Managers, "an upgrade is not finished")
        .cause(format!("while a node has the label {}, the swarm keeps its data format", Node::UPGRADE_LABEL))
        .fix("unless it is still running, run \"skep swarm upgrade\" again");
    let is_held = view.nodes().any(|node| node.spec.labels.contains_key(Node::UPGRADE_LABEL));
    is_held.then(|| finding.about("upgrade"))
}
