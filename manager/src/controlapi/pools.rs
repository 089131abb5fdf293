//! Changes the swarm's address pools, and moves networks into them.

use skep_model::{Change, ClusterSpec, Invalid, Object, Timestamp};
use skep_plan::relocations;
use skep_store::View;

use super::ControlError;

/// The changes of networks that go with these pools. Planners then replace the networks' tasks.
///
/// # Errors
/// If a pool is invalid or too small, or a standalone container is on a network that must move.
pub(super) fn moved_networks(
    view: &View,
    now: Timestamp,
    spec: &ClusterSpec,
) -> Result<Vec<Change>, ControlError> {
    let invalid = |reason: String| ControlError::from(Invalid::new("DefaultAddrPool", reason));
    for pool in &spec.address_pools {
        if pool.host_bits_set() {
            return Err(invalid(format!("{pool} has host bits set")));
        }
        if pool.prefix_bits > spec.subnet_prefix_bits {
            return Err(invalid(format!("{pool} is smaller than a subnet (/{})", spec.subnet_prefix_bits)));
        }
    }
    let changes = relocations(view, now, spec).map_err(|name| {
        invalid(format!("there is no free subnet for the network {name}: name a larger pool"))
    })?;
    for change in &changes {
        if let Change::Update(Object::Network(network)) = change
            && let Some(attachment) = view.attachments().find(|attachment| attachment.is_on(network.id))
        {
            let node = view.node(attachment.node).map(|node| node.description.hostname.as_str());
            return Err(ControlError::Precondition(format!(
                "the network {} cannot move while the container {} on node {} is on it: stop the container first",
                network.spec.name,
                attachment.name,
                node.unwrap_or_default()
            )));
        }
    }
    Ok(changes)
}
