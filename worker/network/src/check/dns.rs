//! Checks that the host's DNS servers answer.

use std::net::SocketAddr;

use skep_model::{Check, Finding};
use tokio::task::JoinSet;

use crate::dns::{DnsServers, Upstreams};

/// A query for the root's name servers, which every resolver can answer: an id, one question with recursion,
/// the root, NS, IN.
const QUERY: [u8; 17] = [0x73, 0x6b, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1];

/// Queries every server.
pub(super) async fn check(servers: &DnsServers) -> Vec<Finding> {
    let Some(upstreams) = servers.named() else {
        let answer = servers.current().ask(&QUERY, false).await;
        return answer.is_none().then(no_server).into_iter().collect();
    };
    let mut asking = JoinSet::new();
    for server in upstreams {
        asking.spawn(async move { (server, Upstreams(vec![server]).ask(&QUERY, false).await.is_some()) });
    }
    let mut answers = asking.join_all().await;
    answers.sort_unstable();
    judge(&answers).into_iter().collect()
}

fn no_server() -> Finding {
    Finding::fault(
        Check::Dns,
        "this host has no DNS server: containers cannot resolve names outside the swarm",
    )
    .cause("/etc/resolv.conf names none, and none answers on 127.0.0.1")
    .fix("add a nameserver line to /etc/resolv.conf, or check the program that writes it")
}

/// The finding for these results; true means that the server answered.
fn judge(answers: &[(SocketAddr, bool)]) -> Option<Finding> {
    let silent: Vec<String> =
        answers.iter().filter(|(_, came)| !came).map(|(server, _)| server.to_string()).collect();
    if silent.is_empty() {
        return None;
    }
    let names = silent.join(", ");
    let fix = "correct the nameserver lines of /etc/resolv.conf, or allow outgoing UDP port 53";
    Some(if silent.len() == answers.len() {
        Finding::fault(
            Check::Dns,
            format!(
                "none of this host's DNS servers answers ({names}): containers cannot resolve names outside the swarm"
            ),
        )
        .cause("the servers are down or unreachable from here, or a firewall blocks UDP port 53")
        .fix(fix)
    } else {
        Finding::warning(Check::Dns, format!("the DNS server {names} does not answer; others do, but later"))
            .cause("it is down or unreachable from here, or a firewall blocks UDP port 53")
            .fix(fix)
    })
}

#[cfg(test)]
mod tests {
    use skep_model::Severity;

    use super::*;

    #[test]
    fn all_silent_servers_are_a_fault_and_some_a_warning() {
        let [one, two] = ["10.0.0.1:53", "10.0.0.2:53"].map(|text| text.parse().unwrap());
        assert_eq!(judge(&[]), None);
        assert_eq!(judge(&[(one, true), (two, true)]), None);
        let some = judge(&[(one, false), (two, true)]).unwrap();
        assert!(some.severity == Severity::Warning && some.failed.contains("10.0.0.1:53"), "{some}");
        let all = judge(&[(one, false), (two, false)]).unwrap();
        assert!(all.severity == Severity::Fault && all.failed.contains("10.0.0.2:53"), "{all}");
    }

    #[tokio::test]
    async fn a_server_is_asked_for_something_that_it_can_answer() {
        let server = tokio::net::UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = server.local_addr().unwrap();
        let answering = tokio::spawn(async move {
            let mut bytes = [0; 512];
            let (length, from) = server.recv_from(&mut bytes).await.unwrap();
            bytes[2] |= 0x80;
            server.send_to(&bytes[..length], from).await.unwrap();
            hickory_proto::op::Message::from_vec(&bytes[..length]).unwrap()
        });
        assert!(check(&DnsServers::Fixed(vec![address])).await.is_empty());
        let asked = answering.await.unwrap();
        assert_eq!(asked.queries[0].name().to_string(), ".");
    }
}
