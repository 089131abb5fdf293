//! Allocates the numbers by which nodes know each other in the tunnel between them.

use std::collections::BTreeSet;

use skep_model::limits::PEER_NUMBER_MAX;
use skep_model::{Change, Node, NodeId};
use skep_store::View;

use crate::rounds::reconciler::Plan;

pub(super) fn plan(view: &View, plan: &mut Plan) {
    let mut given = BTreeSet::new();
    for node in view.nodes_numbered(0) {
        let is_taken = |number| given.contains(&number) || view.nodes_numbered(number).next().is_some();
        // If no number is left, the node cannot take part in networks between hosts.
        let Some(number) = free(node.id, is_taken) else { return };
        given.insert(number);
        plan.group([Change::Update(Node { number, ..Node::clone(node) }.into())]);
    }
}

/// A free number. The search starts at a position given by the id, so that the number of a node that left is
/// not the next to be allocated while other nodes may still send to it.
fn free(id: NodeId, is_taken: impl Fn(u16) -> bool) -> Option<u16> {
    let most = u128::from(PEER_NUMBER_MAX);
    let at = |step: u128| u16::try_from((id.value() % most + step) % most + 1).ok();
    (0..most).filter_map(at).find(|number| !is_taken(*number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_in_range_and_given_once() {
        let most = u128::from(PEER_NUMBER_MAX);
        let free = |id, taken: &BTreeSet<u16>| free(id, |number| taken.contains(&number));
        let mut taken = BTreeSet::from([0]);
        assert_eq!(free(NodeId::new(most - 1), &taken), Some(PEER_NUMBER_MAX));
        taken.insert(PEER_NUMBER_MAX);
        assert_eq!(free(NodeId::new(most - 1), &taken), Some(1), "it goes round");
        assert_eq!(free(NodeId::new(most), &taken), Some(1));
        taken.extend(1..PEER_NUMBER_MAX);
        assert_eq!(free(NodeId::new(7), &taken), None);
    }
}
