//! A part of a plan, for changes that concern only some services.

use std::collections::BTreeSet;

use super::{Key, ServicePlan};
use crate::host::address_pairs::AddressPairs;
use crate::host::tunnel::TunnelPlan;
use crate::kernel::family::Family;

/// A part of a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Part {
    /// Its keys; some may no longer have targets. None means that it is the whole plan.
    pub(crate) keys: Option<BTreeSet<Key>>,
    pub(crate) plan: ServicePlan,
}

impl Part {
    /// Only the IPv4 part.
    pub(crate) fn of_ipv4(mut self) -> Self {
        let others = self.plan.keys().filter(|key| !key.is_of(Family::V4)).collect::<Vec<_>>();
        others.into_iter().for_each(|key| drop(self.plan.remove(key)));
        if let Some(keys) = &mut self.keys {
            keys.retain(|key| key.is_of(Family::V4));
        }
        self
    }

    /// The corresponding part of the IPv6 plan; see [`ServicePlan::in_ipv6`].
    pub(crate) fn in_ipv6(&self, address_pairs: &AddressPairs, tunnel_plan: &TunnelPlan) -> Self {
        let in_ipv6 =
            |keys: &BTreeSet<Key>| keys.iter().filter_map(|key| key.in_ipv6(address_pairs)).collect();
        Self { keys: self.keys.as_ref().map(in_ipv6), plan: self.plan.in_ipv6(address_pairs, tunnel_plan) }
    }
}
