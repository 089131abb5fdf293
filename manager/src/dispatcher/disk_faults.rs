//! Lets the lease of a node run out that cannot write, if another node can then take over.

use skep_model::{Change, Node, NodeId, Transaction};
use skep_store::{View, WriteError};
use skep_wire::DISK_FAULT_FORMAT;

use super::arrival::Arrival;
use super::{DispatchError, Dispatcher};

impl Dispatcher {
    /// Without a session, the node soon counts as down, and its volumes fail over like those of any lost node. It is let in again
    /// when it has none left that could.
    pub(super) async fn refuse_for_failover(
        &self,
        node: NodeId,
        arrival: &Arrival,
    ) -> Result<(), DispatchError> {
        let view = self.writer.view();
        let fault = storable(&view, arrival);
        if fault.is_empty() || !skep_plan::groups::would_fail_over(&view, node, self.env.now()) {
            return Ok(());
        }
        let noted = |view: &View| {
            let known = view.node(node).filter(|known| known.description.disk_fault != fault);
            let changes = known.map(|known| {
                let mut next = Node::clone(known);
                next.description.disk_fault.clone_from(&fault);
                Change::Update(next.into())
            });
            Ok::<_, WriteError>((Transaction { changes: changes.into_iter().collect() }, ()))
        };
        self.writer.change(noted).await?;
        Err(DispatchError::CannotWrite)
    }
}

/// The fault that a node reports; empty while some manager could not store it.
pub(super) fn storable(view: &View, arrival: &Arrival) -> String {
    let is_storable = view.cluster().is_some_and(|cluster| cluster.format >= DISK_FAULT_FORMAT);
    if is_storable { arrival.description.disk_fault.clone() } else { String::new() }
}
