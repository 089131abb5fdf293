//! Moves the tasks of a node to others, and finds those that cannot go.

use skep_model::{
    Availability, Change, Node, NodeId, NodeSpec, NodeState, Timestamp, Volume, is_scratch_path,
};
use skep_plan::{is_host_path, is_kept, stranded_by_drain, user_of};
use skep_store::View;

use super::update::with_spec;
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Drains a node so that its services go on elsewhere, with their data.
#[derive(Clone, Debug)]
pub struct DrainNode {
    pub reference: String,
}

impl Intent for DrainNode {
    type Outcome = NodeId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, NodeId), ControlError> {
        let node = view.find_node(&self.reference)?;
        let spec = NodeSpec { availability: Availability::Drain, ..node.spec.clone() };
        Ok((vec![with_spec(node, spec)], node.id))
    }

    fn findings(&self, before: &View, after: &View, now: Timestamp) -> Vec<Finding> {
        let Ok(node) = before.find_node(&self.reference) else { return Vec::new() };
        let Some(drained) = after.node(node.id) else { return Vec::new() };
        let records = before.volumes().filter(|record| record.node == node.id && !record.is_global());
        let mut findings: Vec<Finding> =
            records.filter_map(|record| of_data(after, drained, record)).collect();
        let host = &node.description.hostname;
        for (id, why) in stranded_by_drain(before, node, now) {
            let Some(name) = before.service(id).map(|service| &service.spec.name) else { continue };
            let is_said =
                |finding: &Finding| finding.code == FindingCode::Stranded && finding.subject == *name;
            if !findings.iter().any(is_said) {
                let text = format!("It would be down until {host} is active again: {why}.");
                findings.push(Finding::new(FindingCode::Stranded, name, text));
            }
        }
        findings
    }
}

/// What becomes of a slot with this data on the drained node. None if the data moves with it.
fn of_data(after: &View, node: &Node, record: &Volume) -> Option<Finding> {
    let (host, task, directory) =
        (&node.description.hostname, record.user_name(), &directory_of(after, record));
    let (code, text) = if is_host_path(after, record) && !is_scratch_path(directory) {
        let text = format!(
            "What {task} has written to {directory} stays on {host}. On another node, it has that node's {directory}."
        );
        (FindingCode::LostData, text)
    } else if user_of(after, record).is_none() {
        return None;
    } else if node.status.state == NodeState::Down {
        of_data_out_of_reach(after, node, record)
    } else if directory.is_empty() {
        return None;
    } else {
        let text = format!(
            "{task} keeps data in the directory {directory} of {host}, and would be down until that node is active again. \
             Skep does not move those: see \"Directories of the host\" in docs/volumes.md."
        );
        (FindingCode::Stranded, text)
    };
    Some(Finding::new(code, &record.service, text))
}

/// The directory of the host that has the data; empty for a plain volume. The spec knows it before the node has reported it.
fn directory_of(view: &View, record: &Volume) -> String {
    if !record.directory.is_empty() {
        return record.directory.clone();
    }
    let mut mounts = user_of(view, record).into_iter().flat_map(|service| service.spec.named_volumes());
    let mount = mounts.find(|(_, volume)| volume.name == record.name);
    mount.and_then(|(mount, _)| mount.host_path()).unwrap_or_default()
}

fn of_data_out_of_reach(after: &View, node: &Node, record: &Volume) -> (FindingCode, String) {
    let (name, task) = (&record.name, record.user_name());
    let group = after.group_of(node.id, name);
    let backup = group.and_then(|group| group.volume(name)).map(|volume| &volume.backup);
    let has_copy = group.is_some_and(|group| group.copies_of(name).next().is_some());
    let (code, outcome) = if !node.status.given_up {
        (FindingCode::Stranded, "stays down until that node returns")
    } else if is_kept(after, record) {
        (FindingCode::LostData, "would start from its newest copy or backup, WITHOUT the writes since")
    } else {
        (FindingCode::LostData, "would start on another node WITHOUT this data")
    };
    let way_out = match backup.filter(|backup| backup.succeeded_at != Timestamp::NEVER) {
        _ if has_copy => format!("Bring the node back, or run \"skep volume failover {name}\"."),
        Some(backup) if backup.is_dump => "It has only dumps, which \"skep backup cat\" prints.".to_owned(),
        Some(_) => format!("Bring the node back, or run \"skep volume restore {name}\"."),
        None => "It has neither a copy nor a backup.".to_owned(),
    };
    let host = &node.description.hostname;
    (code, format!("{host} is down, so volume {name} cannot be moved: {task} {outcome}. {way_out}"))
}
