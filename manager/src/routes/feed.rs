//! The stream between the leader and the proxy of one node.

use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, StreamExt};
use skep_model::{NodeId, ProxyReport, ProxyUpdate};
use skep_runtime::Env;
use skep_store::StoreWriter;
use tokio::sync::mpsc::Sender;

use super::Proxies;
use super::table::Table;

/// Changes within this time go into one update, since a node writes each to its disk.
const PAUSE: Duration = Duration::from_millis(50);
/// How long a table waits for the node's network, and the time between two checks. Tasks that are to stop wait longer.
const NETWORK_WAIT: Duration = Duration::from_secs(1);
const NETWORK_LOOK: Duration = Duration::from_millis(5);

/// The node of a proxy.
pub(crate) struct Recipient {
    pub(crate) node: NodeId,
    /// Whether its network knows the tasks of this store version.
    pub(crate) reaches: Box<dyn Fn(u64) -> bool + Send + Sync>,
}

/// Sends updates and takes reports, until either stream ends or the node is removed.
pub(crate) async fn feed(
    env: Env,
    writer: StoreWriter,
    proxies: Arc<Proxies>,
    Recipient { node, reaches }: Recipient,
    reports: impl Stream<Item = ProxyReport>,
    updates: Sender<ProxyUpdate>,
) {
    let stream = env.random().number();
    proxies.opened(node, stream);
    proxies.refresh(&writer.view());
    let sending = async {
        let (mut known, (mut seen, mut table)) = (Table::default(), proxies.table.get_versioned());
        // A node that was removed must not get new keys.
        while writer.view().node(node).is_some() && updates.send(table.update_of(node, &known)).await.is_ok()
        {
            known = table;
            env.sleep(PAUSE).await;
            (seen, table) = proxies.table.changed(seen).await;
            // Otherwise the proxy could leave the old tasks for new ones to which the node has no way yet.
            let until = env.uptime() + NETWORK_WAIT;
            while !reaches(table.version) && env.uptime() < until {
                env.sleep(NETWORK_LOOK).await;
            }
        }
    };
    let receiving = reports.for_each(|report| {
        proxies.reported((node, stream), report, env.uptime());
        std::future::ready(())
    });
    tokio::select! {
        biased;
        () = updates.closed() => {}
        () = receiving => {}
        () = sending => {}
    }
    proxies.closed(node, stream);
}
