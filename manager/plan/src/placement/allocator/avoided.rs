//! The addresses of a network that are not given out, because nodes have them or route to them, or because they are static.

use std::net::Ipv4Addr;

use skep_model::{Network, Subnet};
use skep_store::View;

use super::static_address::reserved;

/// Ranges of addresses, each from its first to its last. They are sorted and do not touch.
#[derive(Debug, Default)]
pub(super) struct AvoidedRanges(Vec<(u32, u32)>);

impl AvoidedRanges {
    /// If routes cover the whole network, only single addresses are avoided: those of nodes and their routers, and static ones.
    /// Otherwise no task on the network could start any more.
    pub(super) fn of(view: &View, network: &Network) -> Self {
        let Some((subnet, assignable)) = network.subnet.zip(network.assignable()) else {
            return Self::default();
        };
        // A user can choose a static address only in a subnet that is their own choice too.
        let reserved = if network.spec.subnet.is_some() && !network.spec.ingress {
            reserved(view)
        } else {
            Default::default()
        };
        let ranges = || view.host_ranges_in(subnet).chain(reserved.iter().copied().map(Subnet::single));
        let all = Self::merged(ranges());
        let first = assignable.start().to_bits();
        let last = assignable.end().to_bits();
        if all.0.iter().any(|range| range.0 <= first && last <= range.1) {
            Self::merged(ranges().filter(|range| range.prefix_bits == 32))
        } else {
            all
        }
    }

    pub(super) fn contains(&self, address: Ipv4Addr) -> bool {
        let next = self.0.partition_point(|range| range.1 < address.to_bits());
        self.0.get(next).is_some_and(|range| range.0 <= address.to_bits())
    }

    fn merged(ranges: impl Iterator<Item = Subnet>) -> Self {
        let mut all: Vec<_> = ranges.map(|range| (range.address.to_bits(), range.last().to_bits())).collect();
        all.sort_unstable();
        all.dedup_by(|next, before| {
            let touches = next.0 <= before.1.saturating_add(1);
            if touches {
                before.1 = before.1.max(next.1);
            }
            touches
        });
        Self(all)
    }
}
