//! Information about this host for probes and `skep doctor`.

use super::tunnel::Kind;
use super::{Host, links};
use crate::Result;
use crate::kernel::sysctl;
use crate::probe::{ProbeTargets, open_echo_socket, open_probe_socket};

impl Host {
    /// This node's end of the tunnel and the other nodes; none without a tunnel.
    pub(crate) fn probe_targets(&self) -> Option<ProbeTargets> {
        let (device, link) = (self.tunnel_plan.device(Kind::Unencrypted)?, self.tunnels.unencrypted_index()?);
        let (peers, has_services) = (self.tunnel_plan.others(), !self.table.services.is_empty());
        let is_all_encrypted = self.tunnel_plan.is_all_encrypted();
        Some(ProbeTargets {
            device,
            address: device.outer?.address,
            link,
            peers,
            has_services,
            is_all_encrypted,
        })
    }

    /// Opens the sockets for probes in the host's namespace: one inside the tunnel and one outside.
    pub(crate) fn open_probe_sockets(
        &self,
        probe_targets: &ProbeTargets,
    ) -> Result<(std::net::UdpSocket, std::net::UdpSocket)> {
        Ok((open_probe_socket(probe_targets.device.number)?, open_echo_socket(probe_targets.address)?))
    }

    /// The number of packets that have arrived on the unencrypted link, before any firewall.
    pub(crate) fn packets_of_tunnel(&mut self) -> Result<u64> {
        links::packets_received(&mut self.route, Kind::Unencrypted.name())
    }

    /// Whether the path to any node has a smaller MTU than the link.
    pub(crate) fn has_small_paths(&self) -> bool {
        !self.path_mtus.is_empty()
    }

    /// Makes the kernel forget the path MTUs that routers reported, which it would keep for ten minutes. So a
    /// repaired path is noticed. Other users of the path learn its MTU again.
    pub(crate) fn forget_path_mtus(&self) -> Result<()> {
        sysctl::write("net/ipv4/route/flush", "1")
    }
}
