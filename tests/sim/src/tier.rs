//! The two ways in which simulated nodes communicate.

/// How nodes communicate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tier {
    /// With direct messages in memory.
    #[default]
    Messages,
    /// With the product's gRPC on both sides, over pipes in memory. Only TCP and TLS are missing.
    Wire,
}
