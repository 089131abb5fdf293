//! What must serve after a sequence of commands, by the rules of docs/releases.md.

use std::collections::BTreeSet;

use super::project::{Command, Project, Quality, Version, has_password};

/// The versions of the web service, and of the services that depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Versions {
    pub(super) web: Version,
    pub(super) others: Version,
}

/// A deployment without an outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Deployment {
    pub(super) quality: Quality,
    /// What the operator had set before it.
    resets_scale: bool,
    pub(super) resets_stop: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Model {
    pub(super) last_version: Version,
    pub(super) wanted: Versions,
    pub(super) proven: Versions,
    /// The version of the scheduled runs.
    pub(super) report: Version,
    /// The version whose port is published, and the one whose schedule holds.
    pub(super) exposed: Versions,
    pub(super) deployment: Option<Deployment>,
    /// The versions whose deployment has succeeded.
    pub(super) succeeded: BTreeSet<Version>,
    /// The revisions that have worked, and that no rollback has left. Each with whether it has a password.
    targets: Vec<(Versions, bool)>,
    /// Where `service rollback` leads.
    previous_web: Option<(Version, bool)>,
    /// Whether the last deployment has not succeeded, and the stack was not rolled back since.
    is_unfinished: bool,
    /// Whether a proven release has a password, or a rollback has kept it.
    pub(super) has_proven_password: bool,
    /// Whether a release that has not succeeded has one.
    pub(super) has_new_password: bool,
    pub(super) is_scaled: bool,
    /// A replica that is added while a release rolls out gets that release, and keeps it until something replaces the task.
    pub(super) added_task: Option<Version>,
    /// The same for the task of a worker that is started in the middle of its update.
    pub(super) started_worker: Option<Version>,
    /// The version whose tasks a rollback has not replaced yet. Going back to it is done at once.
    leaving_web: Option<Version>,
    pub(super) is_stopped: bool,
    pub(super) rotations: u64,
    /// The migrations that may still start.
    pub(super) due_migrations: Vec<Version>,
}

impl Model {
    /// Returns false if the command has to be refused.
    pub(super) fn give(&mut self, command: Command, project: Project) -> bool {
        let leaving_web = self.leaving_web.take();
        match command {
            Command::Deploy(quality) => self.deploy(quality),
            Command::StackRollback => {
                let Some(&target) = self.targets.iter().rfind(|it| it.0 != self.wanted) else { return false };
                self.leave_for(target.0);
                self.return_to(target);
            }
            Command::RollbackWeb => {
                let Some(web) = self.previous_web else { return false };
                self.leave_for(Versions { web: web.0, ..self.wanted });
                self.return_web_to(web);
                if leaving_web == Some(web.0) {
                    self.leaving_web = None;
                    self.record_success();
                }
            }
            Command::StopWorker => {
                self.is_stopped = true;
                self.started_worker = None;
            }
            Command::StartWorker => {
                if self.is_stopped && self.deployment.is_some() && self.proven.web == self.wanted.others {
                    self.started_worker = Some(self.wanted.others);
                }
                self.is_stopped = false;
                if let Some(deployment) = &mut self.deployment {
                    deployment.resets_stop = false;
                }
            }
            Command::RestartWeb => self.added_task = None,
            Command::ScaleWeb => {
                if !self.is_scaled && self.deployment.is_some_and(|it| it.quality == Quality::Good) {
                    self.added_task = Some(self.wanted.web);
                }
                self.is_scaled = true;
            }
            Command::Rotate => {
                self.added_task = None;
                self.rotations += 1;
                if project == Project::StackDeploy && self.wanted.web == self.proven.web {
                    self.due_migrations.push(self.proven.web);
                }
            }
        }
        true
    }

    /// Lets all that is under way come to its end.
    pub(super) fn settle(&mut self, project: Project) {
        match self.deployment {
            Some(deployment) if deployment.quality == Quality::Good => self.prove(deployment),
            Some(Deployment { quality: Quality::NeverReady, .. }) | None => {}
            Some(_) => {
                self.deployment = None;
                if let (Project::StackDeploy, Some(&target)) = (project, self.targets.last()) {
                    self.return_to(target);
                    self.previous_web = None;
                }
            }
        }
        self.leaving_web = None;
        self.record_success();
    }

    fn record_success(&mut self) {
        let revision = (self.wanted, self.has_proven_password);
        if !self.is_unfinished && self.targets.last() != Some(&revision) {
            self.targets.push(revision);
        }
    }

    fn deploy(&mut self, quality: Quality) {
        // The web service may be proven although its deployment is not over.
        self.has_proven_password |= self.has_new_password && self.proven.web == self.wanted.web;
        self.last_version += 1;
        let version = self.last_version;
        self.wanted = Versions { web: version, others: version };
        self.previous_web = Some(self.proven_web());
        self.has_new_password = has_password(version);
        self.due_migrations.push(version);
        self.is_unfinished = true;
        self.deployment =
            Some(Deployment { quality, resets_scale: self.is_scaled, resets_stop: self.is_stopped });
    }

    fn prove(&mut self, deployment: Deployment) {
        self.proven.web = self.wanted.web;
        self.added_task = None;
        self.report = self.wanted.others;
        // A stop proves nothing, so the deployment goes on at the start.
        if self.is_stopped && !deployment.resets_stop {
            return;
        }
        self.proven = self.wanted;
        self.started_worker = None;
        self.exposed = self.wanted;
        self.has_proven_password = std::mem::take(&mut self.has_new_password);
        self.is_scaled &= !deployment.resets_scale;
        self.is_stopped = false;
        self.succeeded.insert(self.last_version);
        self.deployment = None;
        self.is_unfinished = false;
    }

    fn proven_web(&self) -> (Version, bool) {
        let has_succeeded = self.proven.web == self.exposed.web;
        (
            self.proven.web,
            if has_succeeded { self.has_proven_password } else { has_password(self.proven.web) },
        )
    }

    fn leave_for(&mut self, target: Versions) {
        let left = self.wanted;
        self.targets.retain(|(it, _)| it.web != left.web || target.web == left.web);
        self.targets.retain(|(it, _)| it.others != left.others || target.others == left.others);
    }

    fn return_to(&mut self, (target, password): (Versions, bool)) {
        if target.web != self.wanted.web {
            self.return_web_to((target.web, password));
        }
        self.wanted = target;
        self.proven = target;
        self.started_worker = None;
        self.exposed = target;
        self.report = target.others;
        self.is_unfinished = false;
    }

    fn return_web_to(&mut self, (version, password): (Version, bool)) {
        self.previous_web = (self.proven.web != version).then_some(self.proven_web());
        // Otherwise what its deployment has deferred stays so.
        if self.proven.web != version {
            self.leaving_web = Some(self.proven.web);
            self.exposed.web = version;
        }
        self.wanted.web = version;
        self.proven.web = version;
        self.has_proven_password |= password;
        self.added_task = None;
        self.has_new_password = false;
        self.deployment = None;
    }
}
