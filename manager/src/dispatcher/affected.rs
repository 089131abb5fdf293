//! Which sessions have to look at what was changed. Most commits concern few nodes; the sessions of the others
//! sleep on.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{
    BACKUP_INCLUDE_LABEL, KEEP_DATA_LABEL, NodeId, Object, ServiceSpec, Task, TaskId, TaskState,
};
use skep_store::Event;

/// What a session has to look at.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Pending {
    /// Tasks that were changed and are, or were, on the node.
    pub(super) tasks: BTreeSet<TaskId>,
    /// Whether all tasks of the node must be looked at.
    pub(super) all_tasks: bool,
    /// Whether the ends of tunnels were changed.
    pub(super) tunnels: bool,
    /// Whether services that had a backend have got more.
    pub(super) backends: bool,
    /// Whether there is more than new tasks, backends and tunnels, which can wait for a moment.
    pub(super) urgent: bool,
}

impl Pending {
    /// For a session that knows nothing yet.
    pub(super) fn everything() -> Self {
        Self { all_tasks: true, urgent: true, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.tunnels && self.is_only_tunnels()
    }

    /// Whether it says nothing of tasks, services and networks.
    pub(super) fn is_only_tunnels(&self) -> bool {
        self.tasks.is_empty() && !self.all_tasks && !self.backends && !self.urgent
    }

    pub(super) fn add(&mut self, more: &Self) {
        self.tasks.extend(&more.tasks);
        self.all_tasks |= more.all_tasks;
        self.tunnels |= more.tunnels;
        self.backends |= more.backends;
        self.urgent |= more.urgent;
    }
}

/// What was changed, by the nodes that it concerns.
#[derive(Debug, Default)]
pub(super) struct AffectedNodes {
    /// The changes for every node.
    pub(super) everybody: Pending,
    /// The changes for single nodes.
    pub(super) nodes: BTreeMap<NodeId, Pending>,
    /// Whether a node has come or gone, or has other data.
    pub(super) data_changed: bool,
}

impl AffectedNodes {
    /// Notes whom a change concerns apart from endpoints, which depend on more than one object.
    pub(super) fn note(&mut self, event: &Event) {
        let both = [&event.before, &event.after].map(Option::as_ref);
        let tasks = both.map(|object| match object {
            Some(Object::Task(task)) => Some(&**task),
            _ => None,
        });
        self.note_task(tasks);
        // Every node is on the ingress network while there is one. It is also written for each address that it gives.
        let [was, is] = both.map(|object| match object {
            Some(Object::Network(network)) if network.spec.ingress => {
                Some((network.subnet, network.removing))
            }
            _ => None,
        });
        if was != is {
            self.tell_everybody();
        }
        // Nodes run a proxy while the swarm has routes.
        let [was, is] =
            both.map(|object| matches!(object, Some(Object::Service(service)) if service.has_routes()));
        if was != is {
            self.tell_everybody();
        }
        // These change what counts as the data of running tasks.
        let data_rules = |spec: &ServiceSpec| {
            let labels = [KEEP_DATA_LABEL, BACKUP_INCLUDE_LABEL].map(|key| spec.labels.get(key).cloned());
            (labels, spec.policy_for_all_data().is_some())
        };
        if let [Some(Object::Service(old)), Some(Object::Service(new))] = both
            && data_rules(&old.spec) != data_rules(&new.spec)
        {
            self.tell_everybody();
        }
        let [was, is] = both.map(|object| match object {
            Some(Object::Node(node)) => Some((node.status.state, &node.description.data)),
            _ => None,
        });
        self.data_changed |= was != is;
        for object in both.into_iter().flatten() {
            match object {
                Object::Attachment(own) => self.tell(own.node),
                // Every node is told the addresses of all managers.
                Object::Node(node) if node.manager.is_some() => self.tell_everybody(),
                Object::Node(node) => self.tell(node.id),
                Object::VolumeGroup(group) => group.nodes().for_each(|node| self.tell(node)),
                Object::Cluster(_) => self.tell_everybody(),
                _ => {}
            }
        }
    }

    /// Whether a copy may go depends on what the other nodes have.
    pub(super) fn note_holders(&mut self, view: &skep_store::View) {
        if std::mem::take(&mut self.data_changed) {
            view.nodes().filter(|node| !node.held_copies().is_empty()).for_each(|node| self.tell(node.id));
        }
    }

    /// A node is told when it gets a task, when the task's desired state changes, and when nothing of it is
    /// left. What the node itself reports of the task in between is no change for it.
    fn note_task(&mut self, both: [Option<&Task>; 2]) {
        let place = |task: &Task| Some((task.node?, task.status.state >= TaskState::Assigned));
        let known = both.map(|task| {
            let task = task?;
            Some((place(task), task.desired, task.status.state.is_ended(), &task.networks))
        });
        if known[0] == known[1] {
            return;
        }
        let [before, after] = both;
        let was_given = before.is_some_and(|task| place(task).is_some_and(|place| place.1));
        let urgent = was_given || after.is_none_or(|task| !task.is_wanted());
        for task in both.into_iter().flatten() {
            if let Some((node, _)) = place(task) {
                let delta = self.nodes.entry(node).or_default();
                delta.tasks.insert(task.id);
                delta.urgent |= urgent;
            }
        }
    }

    /// Notes that there is more than changed tasks for the node.
    pub(super) fn tell(&mut self, node: NodeId) {
        self.nodes.entry(node).or_default().urgent = true;
    }

    /// Notes that there is more than changed tasks for all nodes.
    pub(super) fn tell_everybody(&mut self) {
        self.everybody.urgent = true;
    }

    /// Notes that a node can be reached in another way, or for the first time, or no more.
    pub(super) fn tell_of_tunnels(&mut self) {
        self.everybody.tunnels = true;
    }

    /// Notes that commits were missed, so that everything must be looked at.
    pub(super) fn tell_everything(&mut self) {
        self.everybody = Pending::everything();
    }
}
