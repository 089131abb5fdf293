//! The setting `firewall` of a daemon.

use std::fmt;
use std::str::FromStr;

/// What Skep lets through the host's other firewalls.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FirewallMode {
    /// The containers' own traffic, and published ports unless the operator's rules deny them.
    #[default]
    Open,
    /// Only the containers' own traffic. The firewall's forwarding rules decide on published ports.
    Containers,
    /// Nothing: other firewalls are left alone.
    Off,
}

impl fmt::Display for FirewallMode {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Open => "open",
            Self::Containers => "containers",
            Self::Off => "off",
        })
    }
}

impl FromStr for FirewallMode {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found =
            [Self::Open, Self::Containers, Self::Off].into_iter().find(|mode| mode.to_string() == text);
        found.ok_or_else(|| format!("'{text}' is not one of open, containers, off"))
    }
}
