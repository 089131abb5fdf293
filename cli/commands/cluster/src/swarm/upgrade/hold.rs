//! Keeps the data format until all nodes are healthy, with a label on the managers that new leaders respect.

use skep_client::Failure;
use skep_rest::Node;

use crate::hosts::{Members, patiently};
use crate::node::change;

const LABEL: &str = skep_model::Node::UPGRADE_LABEL;

pub(super) fn is_on(node: &Node) -> bool {
    node.spec.labels.contains_key(LABEL)
}

pub(super) async fn begin(members: &Members) -> Result<(), Failure> {
    set_label(members, true).await
}

/// Lets the format change.
pub(super) async fn end(members: &Members) -> Result<(), Failure> {
    set_label(members, false).await
}

async fn set_label(members: &Members, is_held: bool) -> Result<(), Failure> {
    let labelled = patiently(async || {
        let (manager, nodes) = members.manager().await?;
        for node in nodes.iter().filter(|node| is_on(node) || node.manager_status.is_some()) {
            change(manager, &node.id, |spec| {
                if is_held {
                    spec.labels.insert(LABEL.to_owned(), String::new());
                } else {
                    spec.labels.remove(LABEL);
                }
            })
            .await?;
        }
        Ok(())
    });
    labelled.await.map_err(|reason| Failure::operation(format!("cannot change the label {LABEL}"), reason))
}
