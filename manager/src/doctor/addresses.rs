//! Finds networks and pools that overlap the addresses or routes of nodes.

use skep_model::{Check, Finding, Network, Subnet, Timestamp};
use skep_plan::{clear_pool, overlapping, pools_are_covered};
use skep_store::View;

/// A fault for each network that overlaps an address or route of a node.
pub fn overlaps(view: &View, now: Timestamp) -> Vec<Finding> {
    let finding = |(network, subnet): (Network, Subnet)| {
        let failed = format!(
            "the network {} ({subnet}) overlaps {}, so containers cannot reach other hosts at those addresses",
            network.spec.name,
            overlap(view, subnet)?
        );
        let (cause, fix) = match network.spec.subnet {
            Some(_) => (
                "the network was created with this subnet",
                "remove the network, and create it again with another subnet or without one".to_owned(),
            ),
            None => ("the swarm's address pool includes addresses that the hosts' network uses", cure(view)),
        };
        Some(
            Finding::fault(Check::Network, failed)
                .cause(cause)
                .fix(fix)
                .at("swarm")
                .about(&network.spec.name),
        )
    };
    overlapping(view, now).into_iter().filter_map(finding).collect()
}

/// A warning for a user who asks for this subnet, if it overlaps an address or route of a node.
pub fn overlap_warning(view: &View, subnet: Subnet) -> Option<String> {
    Some(format!(
        "the subnet {subnet} overlaps {}, so containers cannot reach other hosts at those addresses; choose another \
         subnet, or leave it out to get a free one",
        overlap(view, subnet)?
    ))
}

/// A warning if a pool that the user named overlaps an address or route of a node.
pub fn pool_warning(view: &View) -> Option<String> {
    let spec = &view.cluster()?.spec;
    let mut pools = spec.address_pools.iter().filter(|_| !spec.has_automatic_pool());
    let (pool, overlap) = pools.find_map(|pool| Some((pool, overlap(view, *pool)?)))?;
    let effect = match pools_are_covered(view, spec) {
        true => {
            format!("no subnet is clear of it, so containers may not reach other hosts there; {}", cure(view))
        }
        false => "new networks get subnets from the rest of the pool".to_owned(),
    };
    Some(format!("the address pool {pool} overlaps {overlap}: {effect}"))
}

/// The largest address range of a node that overlaps the subnet, for messages.
fn overlap(view: &View, subnet: Subnet) -> Option<String> {
    let range = view.host_ranges_in(subnet).min_by_key(|range| range.prefix_bits)?;
    let node = view.nodes().find(|node| node.ranges().any(|own| own == range))?;
    let host = &node.description.hostname;
    Some(match range.prefix_bits {
        32 => format!("the address {} that {host} has or routes to", range.address),
        _ => format!("the route to {range} on {host}"),
    })
}

/// How to move networks out of the way. The present pools are kept if they have room, so that few networks move.
fn cure(view: &View) -> String {
    let spec = view.cluster().map(|cluster| cluster.spec.clone()).unwrap_or_default();
    let pools = match pools_are_covered(view, &spec) {
        true => clear_pool(view, &spec).map_or_else(|| "UNUSED_RANGE".to_owned(), |pool| pool.to_string()),
        false => spec.address_pools.iter().map(Subnet::to_string).collect::<Vec<_>>().join(","),
    };
    format!(
        "run \"skep swarm update --default-addr-pool {pools}\" on a manager; it moves networks to free subnets and \
         restarts their tasks"
    )
}
