//! What is known about the swarm, and the rows of its tables.

use std::collections::BTreeMap;

use skep_rest::{Load, NodeOverview, NodeUsage, Overview, RouteStatus, ServiceOverview, TaskOverview};
use skep_terminal::output::{ago_seconds, image_name, short_id};

#[derive(Debug, Default)]
pub(super) struct Swarm {
    pub(super) name: String,
    pub(super) nodes: BTreeMap<String, NodeOverview>,
    pub(super) services: BTreeMap<String, ServiceOverview>,
    pub(super) tasks: BTreeMap<String, TaskOverview>,
    pub(super) routes: BTreeMap<String, RouteStatus>,
    usage: BTreeMap<String, NodeUsage>,
}

/// A node, service, task or route.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) state: String,
    /// The number of its tasks, or its node.
    pub(super) place: String,
    pub(super) load: Option<Load>,
    pub(super) restarts: u64,
    pub(super) urgency: Urgency,
    /// What is wrong or going on.
    pub(super) note: String,
    /// A node's role, or the image of a service or task.
    pub(super) about: String,
}

/// Decides which rows come first. Rollouts and scaling do not change it, so that they move no rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    Failing,
    Impaired,
    Normal,
}

impl Swarm {
    pub(super) fn apply(&mut self, changes: Overview) {
        if !changes.name.is_empty() {
            self.name = changes.name;
        }
        merge(&mut self.nodes, changes.nodes);
        merge(&mut self.services, changes.services);
        merge(&mut self.tasks, changes.tasks);
        merge(&mut self.usage, changes.usage);
        merge(&mut self.routes, changes.routes);
    }

    pub(super) fn node_rows(&self) -> Vec<Row> {
        let row = |(id, node): (&String, &NodeOverview)| {
            let usage = self.usage.get(id);
            let notes = [&node.problem].into_iter().chain(usage.map(|usage| &usage.error));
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
                restarts: 0,
                urgency: if node.problem.is_empty() { Urgency::Normal } else { Urgency::Failing },
                about: node.role.clone(),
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
            state: service.job.as_ref().map_or(&service.state, |job| &job.state).clone(),
            place: format!("{}/{}", service.running, service.desired),
            load: loads.get(id.as_str()).copied(),
            restarts: service.restarts,
            urgency: urgency(service),
            note: note(service),
            about: image_name(&service.image),
        };
        self.services.iter().map(row).collect()
    }

    pub(super) fn route_rows(&self) -> Vec<Row> {
        let row = |route: &RouteStatus| Row {
            id: route.url.clone(),
            name: route.url.clone(),
            state: route.state.clone(),
            place: route.tasks.to_string(),
            load: None,
            restarts: 0,
            urgency: if route.state == "failing" { Urgency::Failing } else { Urgency::Normal },
            note: if route.reason.is_empty() {
                route.traffic()
            } else {
                format!("{}; {}", route.traffic(), route.reason)
            },
            about: route.service.clone(),
        };
        self.routes.values().map(row).collect()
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
            restarts: task.restarts.into(),
            // A task that keeps crashing also runs now and then.
            urgency: match self.services.get(&task.service) {
                Some(service) if task.restarts > 0 || task.state != "running" => urgency(service),
                _ => Urgency::Normal,
            },
            // The failure of its predecessor explains a task that was restarted.
            note: match self.services.get(&task.service) {
                Some(service) if task.error.is_empty() && task.restarts > 0 => note(service),
                _ => task.error.clone(),
            },
            about: self
                .services
                .get(&task.service)
                .filter(|_| !task.outdated)
                .map(|it| image_name(&it.image))
                .unwrap_or_default(),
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

fn urgency(service: &ServiceOverview) -> Urgency {
    let is_busy = service.job.as_ref().is_some_and(|job| job.state == "running");
    match service.state.as_str() {
        "failing" | "paused" => Urgency::Failing,
        "rolled back" | "data left behind" | "missed" => Urgency::Impaired,
        "waiting" if service.running == 0 && !is_busy => Urgency::Impaired,
        _ => Urgency::Normal,
    }
}

fn note(service: &ServiceOverview) -> String {
    let ago = |at: u64| ago_seconds(i64::try_from(at).unwrap_or_default()).to_lowercase();
    match (service.state.as_str(), &service.job) {
        ("updating", _) => {
            format!("{} of {} tasks updated; {}", service.up_to_date, service.desired, service.reason)
        }
        ("ok", Some(job)) if !job.schedule.is_empty() => service.reason.clone(),
        ("ok", Some(job)) => format!("job, ended {}", ago(job.ended_at.unwrap_or(job.started_at))),
        (_, Some(job)) if job.state == "running" => format!("job, started {}", ago(job.started_at)),
        ("ok", None) => String::new(),
        // The count before the cause has a column of its own.
        _ if service.cause.is_empty() => service.reason.clone(),
        _ => service.cause.clone(),
    }
}

fn merge<T>(known: &mut BTreeMap<String, T>, changes: BTreeMap<String, Option<T>>) {
    for (id, value) in changes {
        match value {
            Some(value) => known.insert(id, value),
            None => known.remove(&id),
        };
    }
}
