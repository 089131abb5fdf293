//! What becomes of the services and the data on a node that is drained or removed.

use skep_model::{Node, NodeState, Timestamp, Volume};
use skep_plan::groups::{is_recoverable, protection, usable_copies};
use skep_plan::{user_of, why_directory_stays};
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

    fn is_removal(&self) -> bool {
        self.after.node(self.node.id).is_none()
    }

    fn of_own_data(&self, record: &Volume) -> Option<(FindingCode, String)> {
        let (view, host) = (self.after, &self.node.description.hostname);
        let (name, task, directory) = (&record.name, record.user_name(), directory_of(view, record));
        let place = if directory.is_empty() { format!("volume {name}") } else { directory.clone() };
        if record.is_global() {
            let is_lost = self.is_removal() && self.node.has_volume(name) && user_of(view, record).is_some();
            return is_lost
                .then(|| (FindingCode::LeftData, format!("What it has in {place} on {host} stays there.")));
        }
        if user_of(view, record).is_none() {
            return Some((FindingCode::LeftData, self.of_unused_data(record)?));
        }
        let obstacle = match self.node.status.state {
            _ if self.is_removal() => {
                let text = format!(
                    "{task} has data in {place} on {host}, and waits for it.{}",
                    self.way_out(record)
                );
                return Some((FindingCode::Stranded, text));
            }
            NodeState::Ready => {
                (!directory.is_empty()).then(|| why_directory_stays(view, record, &directory)).flatten()
            }
            NodeState::Down => Some(format!("{host} is down")),
            _ => Some(format!("{host} does not answer")),
        };
        Some(match obstacle {
            Some(why) => {
                let way_out = self.way_out(record);
                let text = format!(
                    "{task} has data in {place}, which cannot leave {host}: {why}. The task waits for it.{way_out}"
                );
                (FindingCode::Stranded, text)
            }
            None => {
                let text = format!(
                    "{task} restarts, and {place} moves with it. The data from before stays on {host}, set aside."
                );
                (FindingCode::DataPlace, text)
            }
        })
    }

    /// None if another service uses the volume now, and so decides what becomes of it. Only its first record gives a warning.
    fn of_unused_data(&self, record: &Volume) -> Option<String> {
        let (view, host, name) = (self.after, &self.node.description.hostname, &record.name);
        let mut others = view.data_records().filter(|other| other.node == record.node && other.name == *name);
        if others.any(|other| user_of(view, other).is_some() || (!other.is_global() && other.id < record.id))
        {
            return None;
        }
        let outcome = match (self.is_removal(), record.directory.as_str()) {
            (true, _) => format!("A service that mounts it again waits for it.{}", self.way_out(record)),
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
        let text = format!(
            "Volume {name} of {own} has its last copy on {host}, so {} waits until one of those hosts returns.",
            record.user_name()
        );
        Some((FindingCode::Stranded, text))
    }

    /// Further sentences about data that does not move.
    fn way_out(&self, record: &Volume) -> String {
        let (view, name) = (self.after, &record.name);
        let group = view.group_of(record.node, name);
        let saved = group.and_then(|group| Some((group, group.volume(name)?)));
        let backup =
            saved.map(|(_, volume)| &volume.backup).filter(|backup| backup.succeeded_at != Timestamp::NEVER);
        let give_up = record.command_to_give_up();
        if self.node.status.state == NodeState::Ready && !self.is_removal() {
            return " If those files are only a cache or logs, list their path under x-skep.disposable. Otherwise see \"Directories \
                    of the host\" in docs/volumes.md."
                .to_owned();
        }
        let copies = group.into_iter().flat_map(|group| usable_copies(view, group, name));
        let holders = Vec::from_iter(copies.filter_map(|copy| view.node(copy.node)));
        let recovery = match (saved, backup) {
            _ if let Some(holder) = holders.first()
                && holders.iter().all(|node| !node.may_be_up()) =>
            {
                format!("Its copy is on {}, which is down", holder.description.hostname)
            }
            (Some((group, volume)), _) if !holders.is_empty() => {
                match protection(view, self.now, group, volume).auto_failover {
                    true => "It fails over to its newest copy, unless that is older than max_loss".to_owned(),
                    false => format!("To start it from its newest copy, run \"skep volume failover {name}\""),
                }
            }
            (_, Some(backup)) if backup.is_dump => {
                "It has only dumps, which \"skep backup cat\" prints".to_owned()
            }
            (_, Some(_)) => format!("To start it from its last backup, run \"skep volume restore {name}\""),
            (_, None) => "It has neither a copy nor a backup".to_owned(),
        };
        format!(" {recovery}. To start without the data, run \"{give_up}\".")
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
