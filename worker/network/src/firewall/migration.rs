//! Chooses the setting `firewall` for a data directory that has none stored.

use skep_model::FirewallMode;

use super::{Builtin, DetectedFirewalls};

/// The mode for a host on which a version without this setting has run: the widest one that neither opens nor
/// closes a port. Looks at the firewalls of the calling thread's network namespace.
pub fn firewall_mode_after_upgrade() -> FirewallMode {
    let survey = DetectedFirewalls::take();
    let changes_ports = survey.filters.iter().any(|(_, filter)| {
        filter.as_ref().map_or(true, |filter| filter.refuses(Builtin::Forward) || filter.restricts_ports())
    });
    if survey.firewalld.is_some() {
        // In the zone `trusted`, containers reach all ports of the host.
        FirewallMode::Off
    } else if changes_ports {
        FirewallMode::Containers
    } else {
        FirewallMode::Open
    }
}
