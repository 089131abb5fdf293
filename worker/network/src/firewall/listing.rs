//! What a firewall's rules say about one port of the host.

/// How a firewall treats new connections from outside to a port of the host itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Listing {
    /// Everybody may connect.
    Allowed,
    /// A rule for this port lets only some clients connect.
    Restricted,
    /// This rule refuses everybody.
    Denied(String),
    /// No rule names the port, and the default refuses it. `for_some` if some clients may connect to all ports.
    Unlisted { for_some: bool },
}

impl Listing {
    /// Whether no other host is let through.
    pub(crate) fn is_closed(&self) -> bool {
        matches!(self, Self::Denied(_) | Self::Unlisted { for_some: false })
    }
}
