//! The daemon's setting `firewall`.

use std::fmt;
use std::str::FromStr;

use super::{Builtin, DetectedFirewalls};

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

impl FirewallMode {
    /// The mode for a host on which a version without this setting has run: the widest one that neither opens nor
    /// closes a port. Looks at the firewalls of the calling thread's network namespace.
    pub fn after_upgrade() -> Self {
        let survey = DetectedFirewalls::take();
        let changes_ports = survey.filters.iter().any(|(_, filter)| {
            filter
                .as_ref()
                .map_or(true, |filter| filter.refuses(Builtin::Forward) || filter.restricts_ports())
        });
        if survey.firewalld.is_some() {
            // In the zone `trusted`, containers reach all ports of the host.
            Self::Off
        } else if changes_ports {
            Self::Containers
        } else {
            Self::Open
        }
    }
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
