//! What becomes of the services and the data on a node that is drained or removed.

use skep_model::{Node, NodeState, Timestamp, Volume, is_scratch_path};
use skep_plan::groups::{is_recoverable, protection};
use skep_plan::{is_host_path, is_kept, user_of};
use skep_store::View;

use super::stranded;
use crate::{Finding, FindingCode};

/// A change after which a node runs no tasks.
pub(super) struct Departure<'a> {
    pub(super) before: &'a View,
    pub(super) after: &'a View,
    /// As it was before.
    pub(super) node: &'a Node,
    pub(super) now: Timestamp,
}

impl Departure<'_> {
    pub(super) fn findings(&self) -> Vec<Finding> {
        let of_record = |record: &Volume| {
            let found = if record.node == self.node.id {
                self.of_own_data(record)
            } else {
                self.of_last_copy(record)
            };
            found.map(|(code, text)| Finding::new(code, &record.service, text))
        };
        let mut findings = Vec::from_iter(self.before.data_records().filter_map(|record| of_record(record)));
        let until = match self.after.node(self.node.id) {
            Some(node) => format!(" until {} is active again", node.description.hostname),
            None => String::new(),
        };
        for (name, why) in stranded::by_departure(self.before, self.node, self.now) {
            // Its volumes do not move then.
            findings.retain(|finding| finding.subject != name || finding.code != FindingCode::DataPlace);
            if !findings
                .iter()
                .any(|finding| finding.subject == name && finding.code == FindingCode::Stranded)
            {
                findings.push(Finding::new(
                    FindingCode::Stranded,
                    name,
                    format!("It would be down{until}: {why}."),
                ));
            }
        }
        findings
    }

    /// Whether the swarm no longer waits for the node's data.
    fn is_given_up(&self) -> bool {
        self.after
            .node(self.node.id)
            .is_none_or(|node| node.status.state == NodeState::Down && node.status.given_up)
    }

    fn of_own_data(&self, record: &Volume) -> Option<(FindingCode, String)> {
        let (view, host) = (self.after, &self.node.description.hostname);
        let (name, task, directory) = (&record.name, record.user_name(), &directory_of(view, record));
        let is_host_path = is_host_path(view, record);
        Some(if record.is_global() {
            let is_lost = self.is_given_up() && self.node.has_volume(name) && user_of(view, record).is_some();
            is_lost.then(|| {
                (FindingCode::LeftData, format!("What it has in volume {name} on {host} stays there."))
            })?
        } else if is_host_path {
            let code =
                if is_scratch_path(directory) { FindingCode::DataPlace } else { FindingCode::LostData };
            let text = format!(
                "What {task} has written to {directory} stays on {host}. On another node, it has that node's {directory}."
            );
            (code, text)
        } else if user_of(view, record).is_none() {
            (FindingCode::LeftData, self.of_unused_data(record)?)
        } else if self.is_given_up() {
            let (code, outcome) = self.recovery(record);
            (code, format!("Volume {name} is on {host}, so {task} {outcome}.{}", self.way_out(record)))
        } else if self.node.status.state != NodeState::Ready {
            let state = if self.node.status.state == NodeState::Down { "is down" } else { "does not answer" };
            let way_out = self.way_out(record);
            let text = format!(
                "{host} {state}, so volume {name} cannot be moved: {task} stays down until that node returns."
            );
            (FindingCode::Stranded, text + &way_out)
        } else if directory.is_empty() {
            let text = format!(
                "{task} restarts, and volume {name} moves with it. The data from before stays on {host}, set aside."
            );
            (FindingCode::DataPlace, text)
        } else {
            let text = format!(
                "{task} keeps data in the directory {directory} of {host}, and would be down until that node is active again. \
                 Skep does not move those: see \"Directories of the host\" in docs/volumes.md."
            );
            (FindingCode::Stranded, text)
        })
    }

    /// None if another service uses the volume now, and so decides what becomes of it.
    fn of_unused_data(&self, record: &Volume) -> Option<String> {
        let (view, host, name) = (self.after, &self.node.description.hostname, &record.name);
        let mut others = view.data_records().filter(|other| other.node == record.node && other.name == *name);
        if others.any(|other| user_of(view, other).is_some()) {
            return None;
        }
        let outcome = match (self.is_given_up(), record.directory.as_str()) {
            (true, _) if has_copy_or_backup(view, record) => {
                "Only its copies and backups are left.".to_owned()
            }
            (true, _) => "A service that mounts it again starts WITHOUT this data.".to_owned(),
            (false, "") => format!("It stays there. To move it: skep volume move --from {host} {name}"),
            (false, directory) => format!("It stays there, in {directory}."),
        };
        Some(format!("Volume {name} is on {host}, and no task uses it. {outcome}"))
    }

    /// For data whose own node is out of reach already.
    fn of_last_copy(&self, record: &Volume) -> Option<(FindingCode, String)> {
        let is_last = has_copy_or_backup(self.before, record) && !has_copy_or_backup(self.after, record);
        let is_in_reach = self.after.node(record.node).is_some_and(|own| own.status.state != NodeState::Down);
        if !is_last || is_in_reach || user_of(self.after, record).is_none() {
            return None;
        }
        let (name, own, host) = (&record.name, &record.hostname, &self.node.description.hostname);
        let text = if is_kept(self.after, record) {
            format!(
                "This gives up the last copy of volume {name} of {own}, which is down. Its data is LOST unless one of those hosts returns."
            )
        } else {
            format!(
                "Volume {name} has its last copy on {host}, so {} {}.",
                record.user_name(),
                self.recovery(record).1
            )
        };
        let advice = match self.node.status.state {
            NodeState::Ready => {
                format!(" To keep it, first run \"skep volume failover {name}\", and then drain {host}.")
            }
            _ => String::new(),
        };
        Some((FindingCode::LostData, text + &advice))
    }

    /// What the task starts from once its data is given up.
    fn recovery(&self, record: &Volume) -> (FindingCode, String) {
        let (view, name) = (self.after, &record.name);
        let group = view.group_of(record.node, name);
        let saved = group.and_then(|group| Some((group, group.volume(name)?)));
        let Some((group, volume)) = saved.filter(|(group, volume)| is_recoverable(view, group, volume))
        else {
            return (FindingCode::LostData, "starts on another node WITHOUT this data".into());
        };
        let judged = protection(view, self.now, group, volume);
        let copies = Vec::from_iter(
            group.copies_of(name).filter_map(|copy| Some((copy.taken_at, view.node(copy.node)?))),
        );
        let outcome = match copies.iter().max_by_key(|(taken_at, _)| *taken_at) {
            Some((taken_at, holder))
                if copies.iter().all(|(_, node)| node.status.state == NodeState::Down)
                    && (volume.backup.is_dump || judged.recovery_point <= *taken_at) =>
            {
                let holder = &holder.description.hostname;
                return (FindingCode::Stranded, format!("waits for its copy on {holder}, which is down"));
            }
            Some(_) => "starts from its newest copy or backup, WITHOUT the writes since",
            None if volume.backup.intact_at.is_some() => {
                return (FindingCode::Stranded, "waits, because its last backup is damaged".into());
            }
            None if judged.recovery_point != judged.backed_up_at => {
                "may start from an earlier backup, WITHOUT the writes since: another of its volumes has no later one"
            }
            None => "starts from its last backup, WITHOUT the writes since",
        };
        (FindingCode::LostData, outcome.into())
    }

    /// Further sentences about data that is out of reach.
    fn way_out(&self, record: &Volume) -> String {
        let name = &record.name;
        let group = self.after.group_of(record.node, name);
        let backup = group.and_then(|group| group.volume(name)).map(|volume| &volume.backup);
        let has_copy = group.is_some_and(|group| group.copies_of(name).next().is_some());
        match backup.filter(|backup| backup.succeeded_at != Timestamp::NEVER) {
            _ if has_copy && self.is_given_up() => String::new(),
            _ if has_copy => format!(" Bring the node back, or run \"skep volume failover {name}\"."),
            Some(backup) if backup.is_dump => " It has only dumps, which \"skep backup cat\" prints.".to_owned(),
            Some(_) if self.is_given_up() => String::new(),
            Some(_) => format!(" Bring the node back, or run \"skep volume restore {name}\"."),
            None if self.is_given_up() => {
                " It has neither a copy nor a backup. If the other node has an older volume of the same name, the task gets that.".to_owned()
            }
            None => " It has neither a copy nor a backup.".to_owned(),
        }
    }
}

fn has_copy_or_backup(view: &View, record: &Volume) -> bool {
    let group = view.group_of(record.node, &record.name);
    group.is_some_and(|group| {
        group.volume(&record.name).is_some_and(|volume| is_recoverable(view, group, volume))
    })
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
