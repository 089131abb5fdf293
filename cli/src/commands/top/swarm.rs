//! What is known about the swarm, and the rows of its tables.

use std::collections::BTreeMap;

use skep_rest::{Load, NodeOverview, NodeUsage, Overview, ServiceOverview, TaskOverview};

use crate::output::{image_name, short_id};

#[derive(Debug, Default)]
pub(super) struct Swarm {
    pub(super) nodes: BTreeMap<String, NodeOverview>,
    pub(super) services: BTreeMap<String, ServiceOverview>,
    pub(super) tasks: BTreeMap<String, TaskOverview>,
    usage: BTreeMap<String, NodeUsage>,
}

/// A node, service or task.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) state: String,
    /// The number of its tasks, or its node.
    pub(super) place: String,
    pub(super) load: Option<Load>,
    /// What is wrong, or else what it is.
    pub(super) note: String,
}

impl Swarm {
    pub(super) fn apply(&mut self, news: Overview) {
        merge(&mut self.nodes, news.nodes);
        merge(&mut self.services, news.services);
        merge(&mut self.tasks, news.tasks);
        merge(&mut self.usage, news.usage);
    }

    pub(super) fn node_rows(&self) -> Vec<Row> {
        let row = |(id, node): (&String, &NodeOverview)| {
            let usage = self.usage.get(id);
            let notes = [&node.role, &node.problem].into_iter().chain(usage.map(|usage| &usage.error));
            let usage = usage.filter(|usage| usage.error.is_empty());
            Row {
                id: id.clone(),
                name: node.name.clone(),
                state: if node.state == "ready" && node.availability != "active" {
                    &node.availability
                } else {
                    &node.state
                }
                .clone(),
                place: usage.map_or("-".into(), |usage| usage.tasks.len().to_string()),
                load: usage.map(|usage| usage.node),
                note: notes.filter(|note| !note.is_empty()).cloned().collect::<Vec<_>>().join(": "),
            }
        };
        self.nodes.iter().map(row).collect()
    }

    pub(super) fn service_rows(&self) -> Vec<Row> {
        let mut loads = BTreeMap::<&str, Load>::new();
        for (task, load) in self.tasks.iter().filter_map(|(id, task)| Some((task, self.load(id, task)?))) {
            loads.entry(&task.service).and_modify(|sum| *sum = sum.beside(load)).or_insert(load);
        }
        let row = |(id, service): (&String, &ServiceOverview)| Row {
            id: id.clone(),
            name: service.name.clone(),
            state: service.state.clone(),
            place: format!("{}/{}", service.running, service.desired),
            load: loads.get(id.as_str()).copied(),
            note: if service.state == "ok" { image_name(&service.image) } else { service.reason.clone() },
        };
        self.services.iter().map(row).collect()
    }

    /// All tasks, or those of the node or service with this id.
    pub(super) fn task_rows(&self, of: Option<&str>) -> Vec<Row> {
        let tasks =
            self.tasks.iter().filter(|(_, task)| of.is_none_or(|id| task.node == id || task.service == id));
        let row = |(id, task): (&String, &TaskOverview)| Row {
            id: id.clone(),
            name: self.task_name(id),
            state: task.state.clone(),
            place: self.node_name(task).to_owned(),
            load: self.load(id, task),
            note: task.error.clone(),
        };
        tasks.map(row).collect()
    }

    /// Like `web.2`, or the id of a task that has ended.
    pub(super) fn task_name(&self, id: &str) -> String {
        match self.tasks.get(id).and_then(|task| Some((task, self.services.get(&task.service)?))) {
            Some((task, service)) if task.slot == 0 => format!("{}.{}", service.name, self.node_name(task)),
            Some((task, service)) => format!("{}.{}", service.name, task.slot),
            None => short_id(id),
        }
    }

    fn node_name(&self, task: &TaskOverview) -> &str {
        self.nodes.get(&task.node).map_or("-", |node| &node.name)
    }

    fn load(&self, id: &str, task: &TaskOverview) -> Option<Load> {
        self.usage.get(&task.node)?.tasks.get(id).copied()
    }
}

fn merge<T>(known: &mut BTreeMap<String, T>, news: BTreeMap<String, Option<T>>) {
    for (id, value) in news {
        match value {
            Some(value) => known.insert(id, value),
            None => known.remove(&id),
        };
    }
}
