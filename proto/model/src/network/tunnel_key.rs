//! The public key of a node for encrypted networks.

use std::fmt;

/// A node's public key for encrypted networks: a Curve25519 (X25519) point, as in WireGuard.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TunnelKey(pub [u8; 32]);

impl fmt::Debug for TunnelKey {
    /// Prints the first bytes only: enough to tell keys apart.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [a, b, c, d, ..] = self.0;
        write!(out, "TunnelKey({a:02x}{b:02x}{c:02x}{d:02x}..)")
    }
}
