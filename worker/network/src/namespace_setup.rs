//! Configures a container's own side of its network.

use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::OwnedFd;
use std::sync::Arc;

use crate::dns::open_listener;
use crate::host::container_side;
use crate::{Address, Result};

/// The work to do in a container's namespace.
pub(crate) struct NamespaceSetup {
    pub(crate) container: String,
    pub(crate) namespace: Arc<OwnedFd>,
    pub(crate) addresses: Vec<Address>,
    pub(crate) egress_source: Option<Ipv4Addr>,
    pub(crate) nameservers: Vec<IpAddr>,
    pub(crate) links: Vec<(String, String)>,
    pub(crate) network_names: Vec<(skep_model::NetworkId, String)>,
    pub(crate) adopted: bool,
}

impl NamespaceSetup {
    /// Configures links and routes, unless the container was adopted, and opens the DNS sockets. Must be
    /// called in the namespace.
    pub(crate) fn ready(&self) -> Result<Vec<OwnedFd>> {
        if !self.adopted {
            container_side::configure_container(&self.addresses, self.egress_source)?;
        }
        open_listener(&self.container)
    }
}
