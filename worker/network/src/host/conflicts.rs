//! Conflicts between ports that containers and services of this host publish: the first one keeps the port.

use std::collections::BTreeSet;
use std::net::IpAddr;

use nix::errno::Errno;
use skep_model::{EndpointTable, PublishedPort, ServiceId};

use super::{ContainerLink, Host};
use crate::PortInUse;

impl Host {
    /// The conflict with a container or service that already has a port of this container. Tasks of services
    /// are not compared with each other or with services: managers do that, and let one task take over from
    /// another.
    pub(super) fn port_taken(&self, container: &str, wanted: &ContainerLink) -> Option<PortInUse> {
        let others = self
            .containers
            .iter()
            .filter(|(id, other)| *id != container && !(wanted.of_task && other.of_task));
        let of_containers = others.flat_map(|(_, other)| {
            other.published.iter().map(|port| (port, format!("the container {}", other.name)))
        });
        let services = self.table.services.iter().filter(|_| !wanted.of_task);
        let of_services = services.flat_map(|service| {
            service.published.iter().map(|port| (port, format!("the service {}", service.name)))
        });
        let mut taken = of_containers.chain(of_services);
        taken.find_map(|(port, holder)| {
            let mine = wanted.published.iter().find(|mine| overlap(mine, port))?;
            Some(in_use(mine, holder))
        })
    }

    /// Published ports of changed services that are already used by a standalone container of this host.
    /// `undo` contains the services as they were before the change.
    pub(super) fn ports_of_containers(&self, undo: &EndpointTable) -> Vec<PortInUse> {
        if self.containers.values().all(|link| link.of_task || link.published.is_empty()) {
            return Vec::new();
        }
        let changed =
            undo.services.iter().map(|service| service.id).chain(undo.services_gone.iter().copied());
        let changed: BTreeSet<ServiceId> = changed.collect();
        let services =
            self.table.services.iter().filter(|service| !undo.partial || changed.contains(&service.id));
        let ports = services.flat_map(|service| &service.published);
        ports.filter_map(|port| self.held_by_container(port)).collect()
    }

    /// The conflict with the standalone container that has this port of a service.
    pub(super) fn held_by_container(&self, port: &PublishedPort) -> Option<PortInUse> {
        let mut standalone = self.containers.values().filter(|link| !link.of_task);
        let holder = standalone.find(|link| link.published.iter().any(|other| overlap(port, other)))?;
        Some(in_use(port, format!("the container {}", holder.name)))
    }
}

fn in_use(port: &PublishedPort, holder: String) -> PortInUse {
    let any = IpAddr::V4(std::net::Ipv4Addr::UNSPECIFIED);
    PortInUse {
        protocol: port.protocol,
        address: port.address.unwrap_or(any),
        port: port.published,
        holder: Some(holder),
        source: Errno::EADDRINUSE,
    }
}

/// Whether the same connection could match both ports.
fn overlap(one: &PublishedPort, other: &PublishedPort) -> bool {
    let address = match (one.address, other.address) {
        (Some(one), Some(other)) => {
            one == other
                || (one.is_ipv4() == other.is_ipv4() && (one.is_unspecified() || other.is_unspecified()))
        }
        _ => true,
    };
    (one.protocol, one.published) == (other.protocol, other.published) && address
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use skep_model::Protocol;

    use crate::tests::lab::{Cell, HOST, ask, in_lab, on, published, service, table};
    use crate::{Network, NetworkError};

    async fn refused(network: &Network, id: &str, port: super::PublishedPort) -> Option<String> {
        let mut cell = Cell::new(id, vec![on(1, 9)]);
        cell.published.push(port);
        match network.attach(cell.sandbox()).await {
            Err(NetworkError::Port(taken)) => Some(taken.to_string()),
            outcome => {
                outcome.unwrap();
                network.detach(id).await.unwrap();
                None
            }
        }
    }

    #[test]
    fn who_has_a_port_first_keeps_it() {
        in_lab(|lab| async move {
            let network = lab.open().await;
            let web = Cell::attached(&network, "web", vec![on(1, 5)]).await;
            web.serve(80);
            let shop = || published(service("shop", 100, &[&web]), 8088, 80);
            network.apply(&table(1, vec![shop()])).await.unwrap();
            let port = |protocol, published, address: Option<Ipv4Addr>| super::PublishedPort {
                protocol,
                published,
                target: 80,
                address: address.map(Into::into),
            };
            let (tcp, local) = (port(Protocol::Tcp, 8088, None), Some(Ipv4Addr::LOCALHOST));
            let reported = refused(&network, "other", tcp).await.unwrap();
            assert!(
                reported.contains("8088/tcp") && reported.contains("the service shop uses it"),
                "{reported}"
            );
            assert!(refused(&network, "other", port(Protocol::Tcp, 8088, local)).await.is_some());
            assert_eq!(refused(&network, "other", port(Protocol::Udp, 8088, None)).await, None);
            assert_eq!(ask(&lab.client, HOST, 8088).unwrap()[..3], *"web");

            let mut own = Cell::new("own", vec![on(1, 6)]);
            own.published.push(port(Protocol::Tcp, 9000, local));
            network.attach(own.sandbox()).await.unwrap();
            let reported = refused(&network, "other", port(Protocol::Tcp, 9000, None)).await.unwrap();
            assert!(reported.contains("the container own-name uses it"), "{reported}");
            assert_eq!(refused(&network, "other", port(Protocol::Tcp, 9000, Some(HOST))).await, None);
            // A service that is created later gets the port when the container is gone.
            let late = || published(service("late", 101, &[&web]), 9000, 80);
            let applied = network.apply(&table(2, vec![shop(), late()])).await.unwrap();
            assert!(applied.ports_in_use[0].to_string().contains("own-name"), "{applied:?}");
            network.detach("own").await.unwrap();
            assert_eq!(ask(&lab.client, HOST, 9000).unwrap()[..3], *"web");
        });
    }

    #[test]
    fn a_service_gets_its_port_when_another_process_has_left_it() {
        in_lab(|lab| async move {
            let network = lab.open().await;
            let web = Cell::attached(&network, "web", vec![on(1, 5)]).await;
            web.serve(80);
            let other = std::net::TcpListener::bind((Ipv4Addr::UNSPECIFIED, 8088)).unwrap();
            let shop = published(service("shop", 100, &[&web]), 8088, 80);
            assert_eq!(network.apply(&table(1, vec![shop])).await.unwrap().ports_in_use.len(), 1);
            drop(other);
            let is_published = (0..600).any(|_| {
                std::thread::sleep(std::time::Duration::from_millis(50));
                ask(&lab.client, HOST, 8088).is_ok()
            });
            assert!(is_published);
        });
    }
}
