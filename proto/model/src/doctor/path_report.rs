//! Measurements of the network path from one node to another.

use crate::{NodeId, limits};

/// How packets pass from one node to another through the tunnel.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PathReport {
    /// The other node.
    pub peer: NodeId,
    /// The MTU of the tunnel's link, in bytes.
    pub link_mtu: u32,
    /// The largest packet that arrived, in bytes; 0 if none did.
    pub mtu: u32,
    /// The same for packets without a UDP checksum. If it is larger than `mtu`, a network card computes wrong
    /// checksums.
    pub unchecked_mtu: u32,
    /// Number of packets sent, counting only sizes that can pass.
    pub sent: u32,
    /// How many of these were answered.
    pub answered: u32,
    /// Whether a packet arrived with altered content.
    pub altered: bool,
    /// The shortest round trip, in microseconds; 0 if there was no answer.
    pub round_trip_us: u64,
    /// Whether the other node's own probes arrive here. Also true if packets come through the tunnel, but this host's
    /// firewall drops all probes.
    pub heard: bool,
    /// Whether the other host answers outside the tunnel (ICMP echo).
    pub outside: bool,
}

impl PathReport {
    /// Whether no packets pass at all.
    #[must_use]
    pub fn is_silent(&self) -> bool {
        self.mtu == 0 && self.unchecked_mtu == 0
    }

    /// Whether packets of every size pass unaltered.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.mtu >= self.link_mtu && !self.altered
    }

    /// The percentage of packets that were lost, if it is high enough to be reported.
    #[must_use]
    pub fn loss(&self) -> Option<u32> {
        let percent = self.sent.saturating_sub(self.answered).saturating_mul(100) / self.sent.max(1);
        (percent >= limits::LOSS_SHOWN_PERCENT).then_some(percent)
    }

    /// Whether another report describes the same state, ignoring times and single lost packets.
    #[must_use]
    pub fn is_like(&self, other: &Self) -> bool {
        let state =
            |path: &Self| (path.peer, path.link_mtu, path.mtu, path.unchecked_mtu > path.mtu, path.altered);
        // `heard` and `outside` only help to explain why a path is silent.
        let cause = |path: &Self| path.is_silent().then_some((path.heard, path.outside));
        state(self) == state(other)
            && cause(self) == cause(other)
            && self.loss().is_some() == other.loss().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sound() -> PathReport {
        PathReport {
            peer: NodeId::new(1),
            link_mtu: 1450,
            mtu: 1450,
            unchecked_mtu: 1450,
            sent: 10,
            answered: 10,
            altered: false,
            round_trip_us: 100,
            heard: true,
            outside: true,
        }
    }

    #[test]
    fn what_comes_and_goes_by_itself_is_no_change() {
        let path = sound();
        assert!(path.is_sound() && !path.is_silent());
        assert!(path.is_like(&PathReport { round_trip_us: 7, answered: 9, heard: false, ..sound() }));
        let lossy = PathReport { answered: 5, ..sound() };
        assert!(!path.is_like(&lossy) && lossy.is_like(&PathReport { answered: 6, ..sound() }));
        assert!(!path.is_like(&PathReport { mtu: 1400, ..sound() }));
        assert!(!path.is_like(&PathReport { altered: true, ..sound() }));
        let silent = PathReport { mtu: 0, unchecked_mtu: 0, ..sound() };
        assert!(silent.is_silent() && !silent.is_like(&PathReport { heard: false, ..silent.clone() }));
    }
}
