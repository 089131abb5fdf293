//! Compares where a global service runs with where it should run, without looking at its tasks.

use skep_model::{NodeId, Placement, Service};
use skep_store::{View, place_mark};

use crate::placement::node_matcher::NodeMatcher;
use crate::tasks::slots::takes_tasks;

/// The nodes on which services with the same placement should run.
#[derive(Debug, Default)]
pub(super) struct Target {
    /// Number of nodes that must have a task.
    count: u32,
    /// The sum of these nodes' marks (see [`place_mark`]).
    marks: u64,
    /// Nodes that keep an existing task but get no new one.
    keeping: Vec<NodeId>,
}

impl Target {
    /// Collects the nodes that meet the placement now.
    pub(super) fn new(view: &View, placement: &Placement) -> Self {
        let fits = NodeMatcher::new(placement);
        let mut target = Self::default();
        for node in view.nodes().filter(|node| node.keeps_tasks() && fits.node(node)) {
            if takes_tasks(node) {
                target.count += 1;
                target.marks = target.marks.wrapping_add(place_mark(node.id));
            } else {
                target.keeping.push(node.id);
            }
        }
        target
    }

    /// Approximate number of nodes on which a task is missing or surplus; none if the service runs on exactly
    /// the right nodes.
    pub(super) fn difference(&self, view: &View, service: &Service) -> Option<u32> {
        let mut count = self.count;
        let mut marks = self.marks;
        for &node in &self.keeping {
            if view.wanted_on_node(service.id, node).next().is_some() {
                count += 1;
                marks = marks.wrapping_add(place_mark(node));
            }
        }
        let counts = view.task_counts(service.id);
        let differs = (counts.slots, counts.places) != (count, marks);
        differs.then(|| counts.slots.abs_diff(count).max(1))
    }
}
