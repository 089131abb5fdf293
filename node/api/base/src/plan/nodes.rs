//! Says what a drain or a removal does to a node and its tasks.

use std::collections::BTreeSet;

use skep_manager::intent::Decision;
use skep_model::{Availability, NodeId, NodeState};
use skep_rest::PlanStep;

use super::effects::tasks;
use super::findings::add_to;
use super::steps::step;

/// A step for each service that a finding is about, and one for the node.
pub fn node_steps(decision: &Decision<NodeId>) -> Vec<PlanStep> {
    let Decision { findings, before, after, outcome: id, .. } = decision;
    let Some(node) = before.node(*id) else { return Vec::new() };
    let mut own = step("update", "node", &node.description.hostname);
    match after.node(*id).map(|node| node.spec.availability) {
        None => {
            own.action = "remove".into();
            own.notes.push(
                "The swarm forgets this node. To come back, its host must leave the swarm and join again."
                    .into(),
            );
        }
        Some(Availability::Drain) => {
            own.notes.push("It gets no new tasks.".into());
            if node.status.state != NodeState::Down {
                let count = before.node_wanted(*id).filter(|task| !task.status.state.is_ended()).count();
                own.notes.push(format!(
                    "This stops {} here. Replicas start again on other nodes that fit.",
                    tasks(count as u64)
                ));
            }
        }
        Some(_) => {}
    }
    let mut steps = Vec::new();
    for name in BTreeSet::from_iter(findings.iter().map(|finding| &finding.subject)) {
        let mut of_service = step("update", "service", name);
        add_to(&mut of_service, findings);
        steps.push(of_service);
    }
    steps.sort_by_key(|step| step.dangers.is_empty());
    steps.push(own);
    steps
}
