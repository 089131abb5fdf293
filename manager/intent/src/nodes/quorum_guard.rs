//! Prevents users from losing the majority of managers by demoting or removing one.

use skep_model::{Node, NodeId, NodeRole, NodeState};
use skep_store::View;

use crate::ControlError;

/// Returns an error if, without this manager, the remaining reachable managers would not be a majority.
pub(super) fn check(view: &View, leaving: NodeId) -> Result<(), ControlError> {
    let others: Vec<_> = managers(view).filter(|node| node.id != leaving).collect();
    let ready = others.iter().filter(|node| why_not_ready(node).is_none()).count();
    if others.is_empty() {
        let text = "attempting to demote the last manager of the swarm".to_owned();
        return Err(ControlError::Harmful(text));
    }
    if ready * 2 > others.len() {
        return Ok(());
    }
    let missing: Vec<String> = others.iter().filter_map(|node| why_not_ready(node)).collect();
    Err(ControlError::Harmful(format!(
        "can't remove member from the raft: this would result in a loss of quorum: {}",
        describe_missing(others.len(), &missing)
    )))
}

/// Says which of the managers that would be left are not ready.
fn describe_missing(left: usize, missing: &[String]) -> String {
    let names = missing.join(", ");
    match (left, missing.len()) {
        (1, _) => {
            format!("the manager that would be left is not ready ({names}). Bring it back or remove it first")
        }
        (_, 1) => format!(
            "of the {left} managers that would be left, 1 is not ready ({names}). Bring it back or remove it first"
        ),
        (_, many) => format!(
            "of the {left} managers that would be left, {many} are not ready ({names}). Bring them back or remove them first"
        ),
    }
}

/// Whether this node is a manager, and the state of another manager is not known yet.
pub fn is_unsettled(view: &View, reference: &str) -> bool {
    let Ok(leaving) = view.find_node(reference) else { return false };
    let mut others = managers(view).filter(|node| node.id != leaving.id);
    leaving.manager.is_some() && others.any(|node| node.status.state == NodeState::Unknown)
}

/// The warning for `swarm leave` on a manager, based on Docker's; none if the node is not a manager.
pub fn warning(view: &View, leaving: NodeId) -> Option<String> {
    let head = "You are attempting to leave the swarm on a node that is participating as a manager.";
    let all: Vec<_> = managers(view).collect();
    if !all.iter().any(|node| node.id == leaving) {
        return None;
    }
    if all.len() == 1 {
        return Some(format!(
            "{head} Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message."
        ));
    }
    let ready = all.iter().filter(|node| node.id != leaving && why_not_ready(node).is_none()).count();
    Some(format!("{head} {} Use `--force` to suppress this message.", describe_leaving(ready, all.len() - 1)))
}

/// Says what happens to the other managers, of which `ready` are ready, when this one leaves.
fn describe_leaving(ready: usize, others: usize) -> String {
    if ready * 2 > others {
        let remaining = match others {
            1 => "remaining manager keeps".to_owned(),
            _ => format!("remaining managers ({others}) keep"),
        };
        return format!("Demote it first (\"skep node demote\"), so that the {remaining} working.");
    }
    let noun = if ready == 1 { "manager" } else { "managers" };
    format!(
        "Leaving the swarm leaves {ready} {noun} out of {others}, so the swarm loses its quorum. The only way to restore a \
         swarm that has lost its quorum is \"skep swarm init --force-new-cluster\"."
    )
}

fn managers(view: &View) -> impl Iterator<Item = &std::sync::Arc<Node>> {
    view.managers().filter(|node| node.spec.role == NodeRole::Manager)
}

fn why_not_ready(node: &Node) -> Option<String> {
    let name = &node.description.hostname;
    match node.status.state {
        NodeState::Ready => node.status.raft_unreachable.then(|| format!("{name} is unreachable")),
        state => Some(format!("{name} is {state}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_manager_is_not_several() {
        assert!(describe_leaving(1, 2).starts_with("Leaving the swarm leaves 1 manager out of 2, "));
        assert!(describe_leaving(0, 2).starts_with("Leaving the swarm leaves 0 managers out of 2, "));
        assert!(describe_leaving(1, 1).ends_with("so that the remaining manager keeps working."));
        assert!(describe_leaving(2, 2).ends_with("so that the remaining managers (2) keep working."));
        let down = |names: &[&str]| names.iter().map(|name| format!("{name} is down")).collect::<Vec<_>>();
        assert!(
            describe_missing(1, &down(&["a"]))
                .starts_with("the manager that would be left is not ready (a is down).")
        );
        assert!(
            describe_missing(2, &down(&["a"]))
                .starts_with("of the 2 managers that would be left, 1 is not ready")
        );
        assert!(describe_missing(3, &down(&["a", "b"])).ends_with("Bring them back or remove them first"));
    }
}
