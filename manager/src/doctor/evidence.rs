//! The data on which a diagnosis is based.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{Node, NodeId, NodeReport, Timestamp, limits};
use skep_store::View;

/// A node's answer to a checkup, and what its connection showed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answer {
    /// The node's report.
    pub(crate) report: NodeReport,
    /// The leader's time when it arrived.
    pub(crate) at: Timestamp,
    /// When the node's certificate expires.
    pub(crate) certificate_ends: Timestamp,
}

/// All data for a diagnosis.
pub(crate) struct Evidence<'a> {
    /// The cluster's state.
    pub(crate) view: &'a View,
    /// The leader's time.
    pub(crate) now: Timestamp,
    /// When the root certificate expires, if it can be read.
    pub(crate) root_ends: Option<Timestamp>,
    /// The nodes that had a session when the checkup started.
    pub(crate) connected: BTreeSet<NodeId>,
    /// The nodes' answers.
    pub(crate) answers: BTreeMap<NodeId, Arc<Answer>>,
    /// What proxies cannot serve, and the requests that they have counted.
    pub(crate) proxies: skep_model::ProxyStatus,
}

impl Evidence<'_> {
    /// A node's name for users: its hostname, followed by its id if several nodes have the same hostname.
    pub(crate) fn name(&self, id: NodeId) -> String {
        let Some(node) = self.view.node(id) else { return id.to_string() };
        let hostname = &node.description.hostname;
        let same = self.view.nodes().filter(|other| other.description.hostname == *hostname).count();
        match (hostname.is_empty(), same) {
            (true, _) => id.to_string(),
            (false, 1) => hostname.clone(),
            _ => format!("{hostname} ({id})"),
        }
    }

    /// The address of a node's end of the tunnel.
    pub(crate) fn address(&self, id: NodeId) -> String {
        let node = self.view.node(id);
        let address = node.map(|node| match node.data_path() {
            Some(address) => address.to_string(),
            None => node.status.address.clone(),
        });
        address.unwrap_or_default()
    }

    /// The UDP port of every node's tunnel.
    pub(crate) fn tunnel_port(&self) -> u16 {
        match self.view.cluster().map_or(0, |cluster| cluster.spec.data_path_port) {
            0 => limits::TUNNEL_PORT_DEFAULT,
            port => port,
        }
    }

    /// The node whose manager has this address.
    pub(crate) fn manager_at(&self, address: &str) -> Option<&Node> {
        let there = |node: &&Arc<Node>| node.manager.as_ref().is_some_and(|own| own.address == address);
        self.view.nodes().find(there).map(|node| &**node)
    }
}
