//! Finds nodes that answer through the unencrypted tunnel, but with which there is no WireGuard session.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{Check, Finding, NodeId, PathReport};

use crate::host::HostThread;

/// A node that has just joined gets this long for its handshake.
const LOOK: Duration = Duration::from_millis(250);
const LOOKS: usize = 6;

pub(crate) async fn check_sessions(host: &HostThread, paths: &[PathReport]) -> Option<Finding> {
    let answering: BTreeSet<NodeId> =
        paths.iter().filter(|path| !path.is_silent()).map(|path| path.peer).collect();
    let mut found = None;
    for look in 0..LOOKS {
        if look > 0 {
            tokio::time::sleep(LOOK).await;
        }
        let (port, nodes) = host.call(|host| Ok(host.without_session())).await.ok()??;
        let nodes = nodes.into_iter().filter(|(node, _)| answering.contains(node));
        let addresses: Vec<_> = nodes.map(|(_, address)| address.to_string()).collect();
        let (first, others) = addresses.split_first()?;
        let others = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        let finding = Finding::fault(
            Check::Network,
            format!("encrypted networks do not reach the node at {first}{others}"),
        )
        .cause("WireGuard's handshake gets no answer, although the unencrypted tunnel works")
        .fix(format!("allow UDP port {port} between all nodes, also in your provider's firewall"));
        found = Some(finding);
    }
    found
}
