//! Invariant: a container of an unchanged service is stopped only if its node was drained or a task on another node took its place.

use std::collections::{BTreeMap, BTreeSet};

use skep_executor::fake::FakeEvent;
use skep_model::{Availability, TaskAssignment, TaskId};
use skep_store::View;

use crate::owner::STEADY;
use crate::programs::Programs;

/// What is known of the containers of these services.
#[derive(Debug, Default)]
pub(super) struct Restarts {
    running: BTreeMap<TaskId, TaskAssignment>,
    /// Those that there was a reason to stop.
    excused: BTreeSet<TaskId>,
    /// Those that were stopped since the last check.
    stopped: Vec<TaskId>,
}

impl Restarts {
    /// Takes note of the last step.
    pub(super) fn note(&mut self, programs: &Programs) {
        for (event, task) in programs.events.iter().filter(|(_, task)| task.spec.name.starts_with(STEADY)) {
            match event {
                FakeEvent::Started => drop(self.running.insert(task.id, task.clone())),
                FakeEvent::Stopped => self.stopped.push(task.id),
            }
        }
    }

    /// Checks the next state.
    pub(super) fn check(&mut self, view: &View) -> Result<(), String> {
        for task in self.running.values() {
            let is_drained =
                view.node(task.node).is_some_and(|it| it.spec.availability == Availability::Drain);
            // A container that managers never saw running may have been given up before it started.
            let is_unknown = view
                .task(task.id)
                .is_some_and(|it| !it.is_wanted() && it.status.state < skep_model::TaskState::Starting);
            let mut wanted = view.wanted_in_slot(task.service, task.slot);
            let is_replaced =
                task.slot != 0 && wanted.any(|other| other.is_assigned() && other.node != Some(task.node));
            if is_drained || is_replaced || is_unknown {
                self.excused.insert(task.id);
            }
        }
        match self.stopped.drain(..).find(|task| !self.excused.contains(task)) {
            Some(task) => {
                let why = view.task(task).and_then(|task| task.dismissed.clone());
                Err(format!("task {task} was stopped although nobody had replaced it: {why:?}"))
            }
            None => Ok(()),
        }
    }
}
