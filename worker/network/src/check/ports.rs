//! Checks that the published TCP ports of this host can be connected to.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use skep_model::{Check, Finding};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::host::Published;

/// Timeout of one connection on this host.
const PATIENCE: Duration = Duration::from_secs(2);
/// Most ports that are tried. A host with more uses the same rules for all of them.
const TRIED: usize = 200;
/// Addresses for documentation (RFC 5737, RFC 3849), to which only a default route leads.
const OUTSIDE: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 1);
const OUTSIDE6: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0xffff, 0, 0, 0, 0, 1);

/// Connects to every published TCP port of this host that leads to a task.
pub(super) async fn check(published: Vec<Published>) -> Vec<Finding> {
    let mut trying = JoinSet::new();
    for port in published.into_iter().take(TRIED) {
        trying.spawn(async move { connect(&port).await });
    }
    trying.join_all().await.into_iter().flatten().collect()
}

/// Connects to one published TCP port of a service at this address of the host, or at any. `target` is the port in the task.
pub async fn check_port(service: String, address: Option<IpAddr>, port: u16, target: u16) -> Option<Finding> {
    connect(&Published { service, address, port, target }).await.filter(Finding::is_fault)
}

async fn connect(port: &Published) -> Option<Finding> {
    let error_at = async |address: IpAddr| match timeout(
        PATIENCE,
        TcpStream::connect(SocketAddr::new(address, port.port)),
    )
    .await
    {
        Ok(connected) => connected.err().map(|error| error.kind()),
        Err(_) => Some(ErrorKind::TimedOut),
    };
    // The kernel takes an unspecified address for the loopback address of its family.
    let own = port.address.unwrap_or(Ipv4Addr::LOCALHOST.into());
    if let Some(error) = error_at(own).await {
        return Some(judge(port, error));
    }
    let is_for_ipv6 = port.address.is_none() && has_route(Ipv6Addr::UNSPECIFIED.into(), OUTSIDE6.into());
    (is_for_ipv6 && error_at(Ipv6Addr::LOCALHOST.into()).await == Some(ErrorKind::ConnectionRefused))
        .then(|| without_ipv6(port, has_route(Ipv4Addr::UNSPECIFIED.into(), OUTSIDE.into())))
}

/// Connecting a UDP socket sends nothing.
fn has_route(from: IpAddr, to: IpAddr) -> bool {
    UdpSocket::bind((from, 0)).and_then(|socket| socket.connect((to, 9))).is_ok()
}

/// Such clients are not relayed to IPv4, because the program would take them all for a neighbour with a private address.
fn without_ipv6(Published { service, port, target, .. }: &Published, has_ipv4: bool) -> Finding {
    let failed = format!("the published TCP port {port} of the service {service} refuses IPv6 clients");
    let finding = if has_ipv4 {
        Finding::warning(Check::Ports, failed).cause("its program listens only in IPv4").advice()
    } else {
        Finding::fault(Check::Ports, failed)
            .cause("its program listens only in IPv4, and this host has only IPv6")
    };
    finding.fix(format!("let the program listen on [::]:{target}, or serve it with a route"))
}

fn judge(Published { service, port, target, .. }: &Published, error: ErrorKind) -> Finding {
    let finding = |what: &str| {
        Finding::fault(Check::Ports, format!("the published TCP port {port} of the service {service} {what}"))
    };
    match error {
        ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => finding("refuses connections")
            .cause(format!("the task has no program that listens on port {target} on all addresses"))
            .fix(format!(
                "let the program listen on 0.0.0.0:{target}, or publish the port that it uses; see \"skep service \
                 logs {service}\""
            )),
        ErrorKind::TimedOut => finding("does not answer")
            .cause("the program hangs, its task is down while no manager answers, or packets to the task or its answers are lost between nodes, or in a firewall of this host")
            .fix(format!(
                "read \"skep service logs {service}\"; fix the connections between nodes that \"skep doctor\" names; look for other \
                 programs' rules with \"nft list ruleset\""
            )),
        other => finding(&format!("cannot be connected to: {other}"))
            .cause("this host has no route to the task")
            .fix("restart the daemon of this host, which sets up its network again"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::lab::{in_lab, run};

    fn web(port: u16) -> Published {
        Published { service: "shop_web".into(), address: Some(Ipv4Addr::LOCALHOST.into()), port, target: 80 }
    }

    #[tokio::test]
    async fn a_port_that_is_answered_is_no_fault_and_one_that_refuses_is() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        assert_eq!(check(vec![web(port)]).await, []);
        drop(listener);
        let found = check(vec![web(port)]).await;
        let [finding] = &found[..] else { panic!("{found:?}") };
        assert!(finding.failed.contains(&format!("{port} of the service shop_web refuses")), "{finding}");
        assert!(finding.fix.contains("0.0.0.0:80"), "{finding}");
        assert!(judge(&web(1), ErrorKind::TimedOut).failed.contains("does not answer"));
    }

    #[test]
    fn a_server_without_ipv6_is_a_fault_only_on_a_host_without_ipv4() {
        in_lab(|lab| async move {
            let _servers = ["0.0.0.0:81", "[::]:82"].map(|own| std::net::TcpListener::bind(own).unwrap());
            let faults = async || {
                let ports = [81, 82].map(|port| Published { address: None, ..web(port) });
                Vec::from_iter(check(ports.into()).await.iter().map(Finding::is_fault))
            };
            assert_eq!(faults().await, [false]);
            run(&lab.host, "ip -4 route del default");
            assert_eq!(faults().await, [true]);
            run(&lab.host, "ip -6 route del default");
            assert_eq!(faults().await, [false; 0]);
            // Otherwise the block would capture only the host, and the link would go with the client.
            drop(lab);
        });
    }
}
