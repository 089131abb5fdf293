//! Puts the task's name before each line of a service's log: `web.1.4wimcqwzogbt@node1    | text`.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_model::{NODE_ID_LABEL, SERVICE_ID_LABEL, TASK_ID_LABEL};
use skep_rest::{LOG_SERVICE_DETAIL, LOG_SLOT_DETAIL, Node, Service};
use skep_terminal::output::{by_name, short_id};

/// Spaces between the widest name and the bar, as in Docker.
const GAP: usize = 4;

/// Resolves the ids in log lines to names.
#[derive(Debug)]
pub struct ServiceLines {
    ids: bool,
    whole: bool,
    details: bool,
    nodes: BTreeMap<String, String>,
    services: BTreeMap<String, String>,
    width: usize,
}

impl ServiceLines {
    /// Reads the names of all nodes and services.
    pub async fn read(client: &Client, no_ids: bool, whole: bool, details: bool) -> Result<Self, Failure> {
        let nodes = client.get::<Option<Vec<Node>>>("/nodes").await?.unwrap_or_default();
        let services = client.get::<Option<Vec<Service>>>("/services").await?.unwrap_or_default();
        Ok(Self {
            ids: !no_ids,
            whole,
            details,
            nodes: nodes.into_iter().map(|node| (node.id, node.description.hostname)).collect(),
            services: services.into_iter().flat_map(skep_terminal::tasks::with_steps).collect(),
            width: 0,
        })
    }

    /// Formats a line for display, on a terminal with the task's colour. The daemon sends it as
    /// `[timestamp ]details text`.
    pub(crate) fn shown(&mut self, line: &str, timestamps: bool, coloured: bool) -> String {
        let (stamp, rest) = match line.split_once(' ').filter(|_| timestamps) {
            Some((stamp, rest)) => (format!("{stamp} "), rest),
            None => (String::new(), line),
        };
        let (details, text) = rest.split_once(' ').unwrap_or((rest, "\n"));
        let details: BTreeMap<&str, &str> =
            details.split(',').filter_map(|pair| pair.split_once('=')).collect();
        let of = |key: &str| details.get(key).copied().unwrap_or_default();
        let (service, slot) = (of(SERVICE_ID_LABEL), of(LOG_SLOT_DETAIL));
        // The service may be gone.
        self.services.entry(service.to_owned()).or_insert_with(|| of(LOG_SERVICE_DETAIL).to_owned());
        let name = self.name(service, slot, of(TASK_ID_LABEL), of(NODE_ID_LABEL));
        self.width = self.width.max(name.chars().count());
        let width = self.width + GAP;
        let shown = if self.details { others(&details) } else { String::new() };
        let mut origin = format!("{name:<width$}|");
        if coloured {
            // Without the task's id, so that the slots of a service get colours one after the other.
            origin = by_name(&format!("{service}.{slot}"), &origin);
        }
        format!("{stamp}{origin} {shown}{text}")
    }

    fn name(&self, service: &str, slot: &str, task: &str, node: &str) -> String {
        let short = |id: &str| if self.whole { id.to_owned() } else { short_id(id) };
        let service = self.services.get(service).cloned().unwrap_or_else(|| short(service));
        let node = self.nodes.get(node).cloned().unwrap_or_else(|| short(node));
        let id = if self.ids { format!(".{}", short(task)) } else { String::new() };
        format!("{service}.{slot}{id}@{node}")
    }
}

fn others(details: &BTreeMap<&str, &str>) -> String {
    let in_name = [NODE_ID_LABEL, SERVICE_ID_LABEL, TASK_ID_LABEL, LOG_SERVICE_DETAIL, LOG_SLOT_DETAIL];
    let own = details.iter().filter(|(key, _)| !in_name.contains(key));
    let pairs: Vec<String> = own.map(|(key, value)| format!("{key}={value}")).collect();
    if pairs.is_empty() { String::new() } else { format!("{} ", pairs.join(",")) }
}
