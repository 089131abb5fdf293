//! Information for `skep doctor` about this host's network.

use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::AsFd;

use skep_model::{Check, Finding, Protocol};

use super::ruleset::{install, table};
use super::services::Key;
use super::tunnel::{Device, Kind, Number, OuterAddress, TunnelEnd};
use super::{Host, links};
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{Batch, Expression, Register};
use crate::kernel::sysctl::has_ipv6;
use crate::{Result, namespace_of, reserve};

/// MTU of the link that is created for a trial.
const MTU_BYTES: u32 = 1450;

/// A TCP port of this host that leads to tasks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Published {
    /// The service's name.
    pub(crate) service: String,
    /// The address at which it is published; none for all.
    pub(crate) address: Option<IpAddr>,
    pub(crate) port: u16,
    /// The port in the task.
    pub(crate) target: u16,
}

impl Host {
    /// The TCP ports of services that lead to a task.
    pub(crate) fn published(&self) -> Vec<Published> {
        let mut found = Vec::new();
        for service in &self.table.services {
            for port in service.published.iter().filter(|port| port.protocol == Protocol::Tcp) {
                let address = port.address;
                // A port that is open only on another node's address cannot be tried from here, nor one that a container has.
                let is_here = address.is_none_or(is_own) && self.held_by_container(port).is_none();
                if self.leads_on(Key::of_port(port)) && is_here {
                    let service = service.name.clone();
                    found.push(Published { service, address, port: port.published, target: port.target });
                }
            }
        }
        found
    }

    /// The published ports that are open to other hosts.
    pub(crate) fn public_ports(&self) -> Vec<(Protocol, u16)> {
        let of_services = self.table.services.iter().flat_map(|service| &service.published);
        let ports = of_services.chain(self.containers.values().flat_map(|container| &container.published));
        let public = ports.filter(|port| port.address.is_none_or(|address| !address.is_loopback()));
        public.map(|port| (port.protocol, port.published)).collect()
    }

    /// The UDP port of the tunnel; 0 for the default.
    pub(crate) fn tunnel_port(&self) -> u16 {
        self.table.tunnel_port
    }

    fn leads_on(&self, key: Key) -> bool {
        self.tables.iter().any(|table| table.plan.leads_on(key))
    }

    /// Finds published ports and virtual addresses of services that lead nowhere although the service has
    /// tasks.
    pub(crate) fn check_services(&self) -> Vec<Finding> {
        let mut found = Vec::new();
        for service in &self.table.services {
            let name = &service.name;
            for port in &service.published {
                let key = (port.protocol, port.published);
                let address = port.address.unwrap_or(Ipv4Addr::UNSPECIFIED.into());
                let is_ours = self.tables.iter().any(|table| table.plan.contains(Key::of_port(port)));
                let by_program =
                    || (!is_ours).then(|| reserve(port.protocol, address, port.published).err())?;
                if let Some(taken) = self.held_by_container(port).or_else(by_program) {
                    let failed =
                        format!("port {}/{} of service {name} is not published on this node", key.1, key.0);
                    let fix = "stop the other program, or publish another port";
                    found.push(
                        Finding::fault(Check::Ports, failed).cause(taken.to_string()).fix(fix).about(name),
                    );
                }
            }
            let ready = service.backends.iter().filter(|backend| backend.ready).count();
            let leads_nowhere = |vip: &Ipv4Addr| !self.leads_on(Key::Vip((*vip).into()));
            for vip in service.vips.iter().filter_map(|vip| vip.address).filter(leads_nowhere) {
                if ready > 0 {
                    let failed =
                        format!("the address {vip} of the service {name} leads to none of its {ready} tasks");
                    let cause = "this node cannot reach the nodes of these tasks";
                    let fix =
                        "see \"skep node ls\": nodes need an address that others reach (--advertise-addr)";
                    found.push(Finding::fault(Check::Services, failed).cause(cause).fix(fix));
                }
            }
        }
        found
    }
}

/// Whether the address is one of this host, in the calling thread's network namespace.
fn is_own(address: IpAddr) -> bool {
    std::net::UdpSocket::bind((address, 0)).is_ok()
}

/// Creates all parts of a host's network in the calling thread's network namespace, which must not be used
/// afterwards.
pub(crate) fn try_everything(address: Ipv4Addr, port: u16) -> Result<()> {
    // The link and the chain are named after the modules that they need, because an error shows their names.
    let namespace = namespace_of(nix::unistd::gettid().as_raw())?;
    NetlinkSocket::route()?.all(&[links::make_pair("veth", &[], MTU_BYTES, namespace.as_fd())], &[])?;
    let outer = OuterAddress { address, port };
    if let Some(number) = Number::new(1) {
        let device = Device { kind: Kind::Unencrypted, number, outer: Some(outer), mtu: MTU_BYTES };
        device.make(&mut NetlinkSocket::route()?, None)?;
    }
    let end = Number::new(1).map(|number| TunnelEnd { number, outer });
    let families = Family::ALL.into_iter().filter(|family| *family == Family::V4 || has_ipv6());
    let batches = families.map(|family| {
        let mut batch = Batch::new(table(family));
        install(&mut batch, end.map(|end| end.shown(family)), end.as_ref());
        batch.chain("nft_numgen", None);
        batch.rule("nft_numgen", &[Expression::Next { modulus: 2, to: Register(0) }]);
        batch
    });
    Batch::commit_all(batches, &mut NetlinkSocket::netfilter()?)
}
