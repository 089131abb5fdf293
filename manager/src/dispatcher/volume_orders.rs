//! Stores what nodes report on their orders about volumes.

use skep_model::{
    BoundVolume, Change, Node, NodeData, NodeId, NodeVolume, OrderReport, Transaction, VolumeGroup,
    VolumeGroupId, VolumeOrder, VolumeStep,
};
use skep_store::View;

use super::{DispatchError, Dispatcher};

/// The longest error that is stored, in characters.
const ERROR_CHARS_MAX: usize = 1000;
/// The most failed parts that are stored.
const FAILURES_MAX: usize = 64;

impl Dispatcher {
    /// Stores how far a node is with an order. A report on an order that is over, or is that of another node, is dropped.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn order_reported(
        &self,
        node: NodeId,
        group: VolumeGroupId,
        order: u64,
        report: OrderReport,
    ) -> Result<(), DispatchError> {
        let report = bounded(report);
        self.writer
            .change(|view| {
                let Some(known) = view.volume_group(group) else { return Ok(Default::default()) };
                let mut next = VolumeGroup::clone(known);
                let mut orders = next.order.iter_mut().chain(&mut next.extra_copy).chain(&mut next.leftovers);
                let Some(open) = orders.find(|own| own.id == order && own.node == node && !own.report.done)
                else {
                    return Ok(Default::default());
                };
                open.report = report.clone();
                open.report.generations.truncate(open.volumes.len());
                open.report.empty =
                    open.volumes.iter().filter(|name| open.report.empty.contains(name)).cloned().collect();
                let mut changes: Vec<Change> = with_new_volumes(view, open).into_iter().collect();
                changes.extend((next != **known).then(|| Change::Update(next.into())));
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// The address at which other nodes send data to this one; none if it is not connected.
    pub(crate) fn exchange_address(&self, node: NodeId) -> Option<String> {
        self.with_images(|images, now| images.address(node, now))
    }
}

/// Writes what an order has done into its node's description. The node would report it a second later, and tasks would
/// be down for that much longer.
fn with_new_volumes(view: &View, order: &VolumeOrder) -> Option<Change> {
    let made = match order.step {
        _ if !order.report.done || !order.report.error.is_empty() => return None,
        VolumeStep::Promote => order.volumes.clone(),
        VolumeStep::Install => order.backups.iter().map(|place| place.volume.clone()).collect(),
        _ => return None,
    };
    let mut node = Node::clone(view.node(order.node)?);
    for name in made {
        let BoundVolume { id, directory, .. } =
            order.data.iter().find(|it| it.name == name).cloned().unwrap_or_default();
        let is_reported =
            |data: &NodeData| data.removed.contains(&id) || data.volumes.iter().any(|it| it.id == id);
        if node.description.data.as_ref().is_some_and(|data| !id.is_known() || is_reported(data)) {
            continue;
        }
        if let Some(old) = node.description.remove_volume(&name) {
            node.description.put_volume(NodeVolume {
                name: format!("{name}{}", order.suffix),
                owner: None,
                ..old
            });
        }
        node.description.put_volume(NodeVolume { name, id, directory, ..NodeVolume::default() });
    }
    Some(Change::Update(node.into()))
}

fn bounded(report: OrderReport) -> OrderReport {
    let cut = |text: &str| text.chars().take(ERROR_CHARS_MAX).collect::<String>();
    // A part that is left out would pass for a success.
    let error = match report.failures.values().nth(FAILURES_MAX) {
        Some(error) if report.error.is_empty() => cut(error),
        _ => cut(&report.error),
    };
    let failures =
        report.failures.iter().take(FAILURES_MAX).map(|(part, error)| (cut(part), cut(error))).collect();
    OrderReport { error, failures, ..report }
}
