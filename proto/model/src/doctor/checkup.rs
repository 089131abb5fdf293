//! The request for a checkup, as managers send it to nodes.

/// Asks a node to check itself and the paths to all other nodes now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Checkup {
    /// Identifies the checkup. Never 0, which marks reports that a node sends on its own.
    pub id: u64,
    /// Whether the node should repair what it can.
    pub repair: bool,
    /// The TCP ports to try, `host:port`: those of the managers, and those at which nodes take images and volumes.
    pub managers: Vec<String>,
    /// Whether it is one of those that alerts repeat all day. The node then leaves out what is costly or would be
    /// noticed: it probes no paths, connects to no ports, runs no programs and times no writes.
    pub routine: bool,
    /// Whether the swarm has routes, so that visitors need the web ports.
    pub has_routes: bool,
}
