//! The part of an nft table that does not depend on services or single containers.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::own_address::own_address;
use super::range::Range;
use super::ruleset::{
    BACK, HOPS, INGRESS, SAME, SEALED, SUBNETS, install, peer_elements, peer_of_hop, peer_of_pair,
    range_elements, range_of_element,
};
use super::tunnel::{Number, TunnelEnd};
use crate::kernel::family::Family;
use crate::kernel::nft::{Batch, Element, Set};

/// The content of one of our nft tables without services and single containers: either present or wanted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Frame {
    /// This node's end of the tunnel, which the rules refer to.
    pub(super) end: Option<TunnelEnd>,
    /// The subnets of all networks.
    pub(super) subnets: BTreeSet<Range>,
    /// The subnets of encrypted networks.
    pub(super) sealed: BTreeSet<Range>,
    /// The subnet of the ingress network, if there is one.
    pub(super) ingress: BTreeSet<Range>,
    /// The other nodes: their numbers and addresses.
    pub(super) peers: BTreeMap<Number, Ipv4Addr>,
}

impl Frame {
    /// Reads it from the sets of an existing table that has the rules for this end.
    pub(super) fn read(
        family: Family,
        end: Option<TunnelEnd>,
        mut elements: impl FnMut(&'static Set) -> BTreeSet<Element>,
    ) -> Self {
        let peers = match family {
            Family::V4 => elements(&BACK).iter().filter_map(peer_of_pair).collect(),
            // The IPv6 table does not contain the nodes' addresses.
            Family::V6 => {
                let hops = elements(&HOPS);
                let numbers = hops.iter().filter_map(peer_of_hop);
                numbers.map(|number| (number, Ipv4Addr::UNSPECIFIED)).collect()
            }
        };
        Self {
            end,
            subnets: elements(&SAME).iter().filter_map(range_of_element).collect(),
            sealed: elements(&SEALED).iter().filter_map(range_of_element).collect(),
            ingress: elements(&INGRESS).iter().filter_map(range_of_element).collect(),
            peers,
        }
    }

    /// Adds the subnets of containers. The kernel's sets take no overlapping ranges. So a network of this host whose
    /// addresses the swarm has used later counts as a part of the swarm's network, instead of keeping all changes out.
    pub(super) fn add_subnets(&mut self, ranges: impl IntoIterator<Item = Range>) {
        for range in ranges {
            if !self.subnets.iter().any(|known| known.overlaps(range)) {
                self.subnets.insert(range);
            }
        }
    }

    /// Adds everything to a new table.
    pub(super) fn all(&self, batch: &mut Batch) {
        self.rules(batch);
        self.difference(&Self { end: self.end, ..Self::default() }, batch);
    }

    /// Adds the rules.
    pub(super) fn rules(&self, batch: &mut Batch) {
        install(batch, own_address(batch.family()), self.end.as_ref());
    }

    /// Adds the changes that lead from `before` to this one.
    pub(super) fn difference(&self, before: &Self, batch: &mut Batch) {
        // Most changes affect only services. Comparing the elements of a thousand nodes is faster than
        // building them.
        if self == before {
            return;
        }
        if self.end != before.end {
            self.rules(batch);
        }
        let family = batch.family();
        let peers = |frame: &Self| peer_elements(family, &frame.peers);
        for ((set, old), (_, new)) in peers(before).iter().zip(peers(self)) {
            batch.remove(set, &old.difference(&new).cloned().collect::<Vec<_>>());
            batch.add(set, &new.difference(old).cloned().collect::<Vec<_>>());
        }
        let (plain, pairs) = range_elements(before.subnets.difference(&self.subnets));
        batch.remove(&SUBNETS, &plain);
        batch.remove(&SAME, &pairs);
        let (plain, pairs) = range_elements(self.subnets.difference(&before.subnets));
        batch.add(&SUBNETS, &plain);
        batch.add(&SAME, &pairs);
        for (set, old, new) in
            [(&SEALED, &before.sealed, &self.sealed), (&INGRESS, &before.ingress, &self.ingress)]
        {
            batch.remove(set, &range_elements(old.difference(new)).1);
            batch.add(set, &range_elements(new.difference(old)).1);
        }
    }
}
