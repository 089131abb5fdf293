//! This node's end of the tunnel, as the firewall rules need it.

use std::net::IpAddr;

use super::{Number, OuterAddress};
use crate::kernel::family::Family;

/// This node's end of the tunnel, as the firewall rules need it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TunnelEnd {
    pub(crate) number: Number,
    /// Its address among the hosts.
    pub(crate) outer: OuterAddress,
}

impl TunnelEnd {
    /// The address with which containers on other nodes see the host itself.
    pub(crate) fn shown(&self, family: Family) -> IpAddr {
        match family {
            // Behind NAT, a link that an earlier daemon made does not tell the public address. The first table does.
            Family::V4 if self.outer.address.is_unspecified() => self.number.hop().into(),
            Family::V4 => self.outer.address.into(),
            Family::V6 => self.number.shown6().into(),
        }
    }
}
