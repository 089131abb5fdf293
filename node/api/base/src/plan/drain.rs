//! Says what a drain does to the tasks of its node.

use std::collections::BTreeSet;

use skep_manager::intent::Decision;
use skep_manager::user_of;
use skep_model::{NodeId, NodeState};
use skep_rest::PlanStep;

use super::effects::tasks;
use super::findings::dangers;
use super::steps::step;

/// A step for each service that a finding is about, and one for the node.
pub fn drain_steps(decision: &Decision<NodeId>) -> Vec<PlanStep> {
    let Decision { findings, before: view, outcome: id, .. } = decision;
    let Some(node) = view.node(*id) else { return Vec::new() };
    let host = &node.description.hostname;
    let troubled = BTreeSet::from_iter(findings.iter().map(|finding| &finding.subject));
    let mut notes = vec!["It gets no new tasks.".to_owned()];
    if node.status.state != NodeState::Down {
        let count = view.node_wanted(*id).filter(|task| !task.status.state.is_ended()).count();
        notes.push(format!(
            "This stops {} here. Replicas start again on other nodes that fit.",
            tasks(count as u64)
        ));
        let records =
            view.volumes().filter(|record| record.node == *id && !troubled.contains(&record.service));
        notes.extend(records.filter(|record| user_of(view, record).is_some()).map(|record| {
            let (task, name) = (record.user_name(), &record.name);
            format!("{task} restarts, and volume {name} moves with it. The data from before stays on {host}, set aside.")
        }));
    }
    let of_services = troubled
        .iter()
        .map(|name| PlanStep { dangers: dangers(findings, name), ..step("update", "service", name) });
    of_services.chain([PlanStep { notes, ..step("update", "node", host) }]).collect()
}
