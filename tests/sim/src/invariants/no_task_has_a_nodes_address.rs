//! Invariant: no task has the address of a node.

use skep_store::View;

/// Checks that no wanted task has an address at which a node is reached.
pub(crate) fn no_task_has_a_nodes_address(view: &View) -> Result<(), String> {
    let of_nodes: Vec<_> = view.nodes().flat_map(|node| node.contact_addresses()).collect();
    for task in view.tasks().filter(|task| task.is_wanted() && !task.status.state.is_ended()) {
        if let Some(place) = task.networks.iter().find(|place| of_nodes.contains(&place.address)) {
            return Err(format!("task {} has the address {} of a node", task.id, place.address));
        }
    }
    Ok(())
}
