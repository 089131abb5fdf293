//! Checks that the published TCP ports of this host can be connected to.

use std::io::ErrorKind;
use std::net::SocketAddr;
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

/// Connects to every published TCP port of this host that leads to a task.
pub(super) async fn check(published: Vec<Published>) -> Vec<Finding> {
    let mut trying = JoinSet::new();
    for port in published.into_iter().take(TRIED) {
        trying.spawn(async move { connect(&port).await });
    }
    trying.join_all().await.into_iter().flatten().collect()
}

/// Connects to one published TCP port of a service at this address of the host. `target` is the port in the task.
pub async fn check_port(service: String, address: SocketAddr, target: u16) -> Option<Finding> {
    connect(&Published { service, address: address.ip(), port: address.port(), target }).await
}

async fn connect(port: &Published) -> Option<Finding> {
    let connecting = TcpStream::connect(SocketAddr::new(port.address, port.port));
    let error = match timeout(PATIENCE, connecting).await {
        Ok(Ok(_)) => return None,
        Ok(Err(error)) => error.kind(),
        Err(_) => ErrorKind::TimedOut,
    };
    Some(judge(port, error))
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
    use std::net::Ipv4Addr;

    use super::*;

    fn web(port: u16) -> Published {
        Published { service: "shop_web".into(), address: Ipv4Addr::LOCALHOST.into(), port, target: 80 }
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
}
