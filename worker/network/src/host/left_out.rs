//! The tasks that this node knows it cannot reach, whatever the endpoint table says.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use skep_model::{Backend, EndpointTable, NodeId, TaskId};
use tokio::sync::watch;

use super::Host;
use crate::Result;
use crate::kernel::conntrack::StaleFlows;

/// How long a node has not answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Silence {
    Suspected,
    /// New connections go to other nodes.
    Unreachable,
    /// Open requests are given up.
    Lost,
}

/// The addresses of tasks that this node cannot reach.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnreachableTasks {
    /// They get no new connections while their services have other tasks.
    pub avoided: BTreeSet<Ipv4Addr>,
    /// Their node has been silent for so long that open requests should not wait for it.
    pub lost: BTreeSet<Ipv4Addr>,
}

#[derive(Debug, Default)]
pub(crate) struct LeftOut {
    /// With the addresses that each has had since it went silent: managers may remove its tasks before it is lost.
    nodes: BTreeMap<NodeId, (Silence, BTreeSet<Ipv4Addr>)>,
    /// Tasks of this node whose process has ended.
    ended: BTreeSet<TaskId>,
    published: watch::Sender<UnreachableTasks>,
}

impl LeftOut {
    /// Connections go to the tasks with the lowest rank. One that is starting again answers or refuses at once, which is
    /// better than silence.
    pub(super) fn rank(&self, backend: &Backend) -> u8 {
        if self.is_unreachable(backend.node) { 2 } else { self.ended.contains(&backend.task).into() }
    }

    pub(super) fn is_unreachable(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|(silence, _)| *silence >= Silence::Unreachable)
    }

    /// Publishes the addresses according to this table. Returns whether other ones are avoided now.
    pub(super) fn follow(&mut self, table: &EndpointTable) -> bool {
        let is_needed = !self.nodes.is_empty() || !self.ended.is_empty();
        let services = table.services.iter().take_while(|_| is_needed);
        let (mut next, mut ended) = (UnreachableTasks::default(), BTreeSet::new());
        for backend in services.flat_map(|service| &service.backends) {
            let addresses = || backend.addresses.iter().map(|(_, address)| *address);
            next.avoided.extend(addresses().filter(|_| self.rank(backend) > 0));
            ended.extend(self.ended.get(&backend.task));
            for (node, (_, known)) in &mut self.nodes {
                match *node == backend.node {
                    true => known.extend(addresses()),
                    // A successor may have taken one over.
                    false => {
                        for address in addresses() {
                            known.remove(&address);
                        }
                    }
                }
            }
        }
        self.ended = ended;
        let lost = self.nodes.values().filter(|(silence, _)| *silence == Silence::Lost);
        next.lost = lost.flat_map(|(_, addresses)| addresses).copied().collect();
        let has_changed = self.published.borrow().avoided != next.avoided;
        self.published.send_if_modified(|published| std::mem::replace(published, next) != *published);
        has_changed
    }
}

impl Host {
    pub(crate) fn unreachable_tasks(&self) -> watch::Receiver<UnreachableTasks> {
        self.left_out.published.subscribe()
    }

    /// Sets all nodes that do not answer.
    pub(crate) fn set_silent(&mut self, silent: BTreeMap<NodeId, Silence>) -> Result<()> {
        let mut before = std::mem::take(&mut self.left_out.nodes);
        for (node, silence) in silent {
            let (earlier, addresses) = before.remove(&node).unwrap_or((Silence::Suspected, BTreeSet::new()));
            if earlier == Silence::Suspected && silence > earlier {
                tracing::warn!(%node, "the node does not answer: new connections go to tasks on other nodes");
            }
            self.left_out.nodes.insert(node, (silence, addresses));
        }
        for (node, _) in before.iter().filter(|(_, (silence, _))| *silence == Silence::Unreachable) {
            tracing::info!(%node, "the node answers again");
        }
        self.balance_again()
    }

    /// Notes whether the process of a task on this node has ended.
    pub(crate) fn set_ended(&mut self, task: TaskId, has_ended: bool) -> Result<()> {
        let ended = &mut self.left_out.ended;
        let is_new = if has_ended { ended.insert(task) } else { ended.remove(&task) };
        if is_new { self.balance_again() } else { Ok(()) }
    }

    fn balance_again(&mut self) -> Result<()> {
        if !self.left_out.follow(&self.table) {
            return Ok(());
        }
        self.refresh_ports()?;
        let (address_pairs, avoided) =
            (self.address_pairs(), self.left_out.published.borrow().avoided.clone());
        let targets = avoided.into_iter().flat_map(|address| address_pairs.both(address)).collect();
        self.stale.extend(StaleFlows { targets, ..StaleFlows::default() });
        Ok(())
    }
}
