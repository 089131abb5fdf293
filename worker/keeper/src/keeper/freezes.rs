//! Freezes containers for a limited time, so that their volumes can be copied.
//!
//! A freeze does not show in a container's status. Pause and Resume change that status as usual, and it decides
//! whether the container runs after the thaw.

use std::os::fd::OwnedFd;
use std::time::Duration;

use super::server::Keeper;
use crate::cgroup::Group;
use crate::config::ProcessConfig;
use crate::protocol::{Answer, Status};
use crate::time::since_boot;
use crate::{Failure, FailureKind};

/// Containers that are frozen together.
#[derive(Debug)]
pub(super) struct Freeze {
    ids: Vec<String>,
    /// When it ends by itself, as time since boot.
    pub(super) until: Duration,
    /// The connection that waits until every process has stopped.
    pub(super) waiting: Option<u64>,
    /// False once a process may have run.
    held: bool,
    /// Execs that start after the thaw.
    execs: Vec<DeferredExec>,
}

/// An Exec request that is not answered yet.
#[derive(Debug)]
pub(super) struct DeferredExec {
    pub(super) connection: u64,
    pub(super) id: String,
    pub(super) process: Box<ProcessConfig>,
    pub(super) descriptors: Vec<OwnedFd>,
}

impl Keeper {
    /// Begins a freeze; connection `number` gets the answer when every process has stopped.
    pub(super) fn freeze(&mut self, number: u64, ids: Vec<String>, limit: Duration) {
        let until = since_boot().saturating_add(limit);
        let freeze = self.next_number();
        self.freezes
            .insert(freeze, Freeze { ids, until, waiting: Some(number), held: true, execs: Vec::new() });
        self.advance_freeze(freeze);
    }

    /// Ends a freeze. Returns whether its containers stood still from its answer until now.
    pub(super) fn thaw(&mut self, freeze: u64) -> bool {
        let Some(freeze) = self.freezes.remove(&freeze) else { return false };
        for id in freeze.ids.iter().filter(|id| !self.is_frozen(id)) {
            if let Some(container) = self.containers.get(id).filter(|c| c.record.status != Status::Paused) {
                // This fails only if the group is gone.
                let _ = Group::new(self.runtime.hierarchies(), &container.handle.cgroup).ask_freeze(false);
            }
        }
        if let Some(number) = freeze.waiting {
            let failure = Failure::new(FailureKind::Limit, "its processes did not stop in time");
            self.answer(number, &Answer::Refused(failure), Vec::new());
        }
        freeze.execs.into_iter().for_each(|exec| self.exec_when_thawed(exec));
        freeze.held
    }

    /// Ends all freezes.
    pub(super) fn thaw_all(&mut self) {
        while let Some(freeze) = self.freezes.keys().next().copied() {
            self.thaw(freeze);
        }
    }

    /// Answers the freezes that have taken effect, and ends those whose time is over.
    pub(super) fn advance_freezes(&mut self) {
        let freezes: Vec<u64> = self.freezes.keys().copied().collect();
        freezes.into_iter().for_each(|freeze| self.advance_freeze(freeze));
    }

    fn advance_freeze(&mut self, number: u64) {
        let Some(freeze) = self.freezes.get_mut(&number) else { return };
        if freeze.until <= since_boot() {
            self.thaw(number);
            return;
        }
        let Some(waiting) = freeze.waiting else { return };
        // A process stops only when its system call returns, and an fsync can take seconds.
        let stopped =
            freeze.ids.iter().filter_map(|id| self.containers.get(id)).try_fold(true, |all, container| {
                let group = Group::new(self.runtime.hierarchies(), &container.handle.cgroup);
                Ok(match container.record.status {
                    Status::Running | Status::Paused => group.ask_freeze(true)? && all,
                    Status::Created => all && !container.starting,
                    Status::Creating | Status::Exited => all,
                })
            });
        let answer = match stopped {
            Ok(false) => return,
            Ok(true) => Answer::Frozen { freeze: number },
            Err(failure) => Answer::Refused(failure),
        };
        (freeze.waiting, freeze.held) = (None, true);
        if matches!(answer, Answer::Refused(_)) {
            self.thaw(number);
        }
        self.answer(waiting, &answer, Vec::new());
    }

    /// Whether a freeze includes this container.
    pub(super) fn is_frozen(&self, id: &str) -> bool {
        self.freezes.values().any(|freeze| freeze.includes(id))
    }

    /// Notes that processes of this container may run although it is frozen: it is started or killed.
    pub(super) fn break_freezes(&mut self, id: &str) {
        self.freezes.values_mut().filter(|freeze| freeze.includes(id)).for_each(|freeze| freeze.held = false);
    }

    /// Starts an exec now, or when its container is no longer frozen.
    pub(super) fn exec_when_thawed(&mut self, exec: DeferredExec) {
        if let Some(freeze) = self.freezes.values_mut().find(|freeze| freeze.includes(&exec.id)) {
            return freeze.execs.push(exec);
        }
        if let Err(failure) = self.exec(exec.connection, &exec.id, &exec.process, exec.descriptors) {
            self.answer(exec.connection, &Answer::Refused(failure), Vec::new());
        }
    }
}

impl Freeze {
    fn includes(&self, id: &str) -> bool {
        self.ids.iter().any(|own| own == id)
    }
}
