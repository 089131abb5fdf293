//! Takes over the containers that a previous daemon left running.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_keeper::protocol::{Record, Status};
use skep_network::namespace_of;
use skep_runtime::Env;

use super::api_socket::ApiSocket;
use super::dependencies::Dependencies;
use super::files::commit::ContainerCommits;
use super::health_check::HealthChecks;
use super::lifecycle::cleanup::Cleanup;
use super::logs::read::ContainerLogs;
use super::model::container::{Container, ContainerInfo, Damage, StoredContainer};
use super::model::sandbox;
use super::model::state::{ContainerState, Phase};
use super::secrets::Contents;
use super::store::damage::rescue;
use super::store::directory::{Directories, FoundContainer};
use super::store::migration;
use super::store::records::ContainerStore;
use super::store::table::ContainerTable;
use crate::error::EngineError;
use crate::images::Images;
use crate::networks::{Links, Networks};

/// Takes over the containers of a previous daemon, once at the start.
#[derive(Debug)]
pub(crate) struct Adoption {
    env: Env,
    images: Arc<Images>,
    networks: Arc<Networks>,
    table: Arc<ContainerTable>,
    links: Arc<Links>,
    directories: Arc<Directories>,
    contents: Arc<Contents>,
    api_socket: Arc<ApiSocket>,
    store: Arc<ContainerStore>,
    logs: Arc<ContainerLogs>,
    health_checks: Arc<HealthChecks>,
    cleanup: Arc<Cleanup>,
    commits: Arc<ContainerCommits>,
}

impl Adoption {
    pub(crate) fn new(
        shared: &Dependencies,
        logs: &Arc<ContainerLogs>,
        health_checks: &Arc<HealthChecks>,
        cleanup: &Arc<Cleanup>,
        commits: &Arc<ContainerCommits>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            images: shared.images.clone(),
            networks: shared.networks.clone(),
            table: shared.table.clone(),
            links: shared.links.clone(),
            directories: shared.directories.clone(),
            contents: shared.contents.clone(),
            api_socket: shared.api_socket.clone(),
            store: shared.store.clone(),
            logs: logs.clone(),
            health_checks: health_checks.clone(),
            cleanup: cleanup.clone(),
            commits: commits.clone(),
        })
    }

    /// Registers the containers that a previous daemon left, and restores their networks.
    pub(crate) async fn adopt(self: &Arc<Self>, records: &[Record]) -> Result<(), EngineError> {
        for image in self.images.store.unreadable() {
            let (path, reason) = (image.path.display(), image.reason);
            tracing::error!(%path, reason, "an image's record cannot be read; its layers are kept");
        }
        let (mut live, mut rest) = (BTreeSet::new(), Vec::new());
        let now = self.env.now().as_nanos();
        let (this, known) = (Arc::clone(self), records.to_vec());
        let all = self.env.spawn_blocking("containers", move || this.all_found(&known)).await??;
        for FoundContainer { stored: StoredContainer { info, ended }, damage } in all {
            let record = records.iter().find(|record| record.id == info.id);
            let (state, end) = found(&info, ended, record, now);
            if let Some(Damage { reason, .. }) = &damage {
                tracing::error!(
                    container = info.id,
                    reason,
                    "a container's record cannot be read; the container is kept as it is"
                );
            }
            let damage = damage.map(Arc::new);
            let container = self.table.insert_found(Container { damage, ..Container::new(info, state) });
            if let Some(end) = end {
                self.store.record_exit(&container, end);
            }
            let pid = container.state.get().pid.and_then(|pid| i32::try_from(pid).ok());
            // The container of a task keeps its address until it is removed.
            if pid.is_some() || container.info.standalone.is_none() {
                self.networks.local.hold(&container.info.networks);
            }
            self.commits.thaw_after_commit(&container).await;
            let Some(pid) = pid else {
                rest.push(container);
                continue;
            };
            if container.state.get().phase == Phase::Running {
                self.health_checks.watch(&container, true);
                self.logs.forward(&container);
            }
            let id = container.info.id.clone();
            match self.readopt(&container, pid).await {
                Ok(()) => drop(live.insert(id)),
                Err(error) => {
                    tracing::warn!(container = id, %error, "cannot take over the container's network")
                }
            }
        }
        self.links.host.collect(&live).await?;
        for container in rest.iter().filter(|container| container.info.standalone.is_some()) {
            self.cleanup.after_daemon_restart(container).await;
        }
        let this = Arc::clone(self);
        Ok(self.env.spawn_blocking("leftovers", move || this.sweep()).await?)
    }

    /// Removes the mounts that belong to no container, and takes over the containers' API socket. Blocks.
    fn sweep(&self) {
        self.contents.sweep(&self.table.all().iter().map(|container| container.info.id.clone()).collect());
        self.api_socket.resume();
    }

    /// Containers with a directory, and those that the keeper runs without one: the disk may not be mounted
    /// yet. One that has ended and has no directory was about to be removed.
    fn all_found(&self, records: &[Record]) -> Result<Vec<FoundContainer>, EngineError> {
        let runs = |id: &str| records.iter().any(|record| record.id == id);
        let mut all = self.directories.load(runs)?;
        let image = |id: &str| self.images.store.find(id).map(|image| image.config).unwrap_or_default();
        for found in &mut all {
            migration::complete(&mut found.stored.info, &image);
        }
        let known: BTreeSet<String> = all.iter().map(|found| found.stored.info.id.clone()).collect();
        for record in records.iter().filter(|record| misses_its_files(record, &known)) {
            let place = self.directories.of(&record.id).path("");
            let (stored, damage) = rescue(&record.id, &[], format!("{}: missing", place.display()));
            all.push(FoundContainer { stored, damage: Some(damage) });
        }
        Ok(all)
    }

    async fn readopt(&self, container: &Container, pid: i32) -> Result<(), EngineError> {
        if !container.info.has_own_network() {
            return Ok(());
        }
        let sandbox = sandbox::sandbox(&container.info, namespace_of(pid)?);
        self.links.readopt(sandbox).await
    }
}

/// Whether the keeper runs a container of which nothing is on disk.
fn misses_its_files(record: &Record, on_disk: &BTreeSet<String>) -> bool {
    record.status != Status::Exited && !on_disk.contains(&record.id)
}

/// The state of a container that was found at start, and its end if it ended while no daemon ran.
fn found(
    info: &ContainerInfo,
    ended: Option<ContainerState>,
    record: Option<&Record>,
    now_ns: u64,
) -> (ContainerState, Option<ContainerState>) {
    let running = ContainerState { phase: Phase::Running, ..ContainerState::default() };
    let created = || ContainerState { phase: Phase::Created, ..ContainerState::default() };
    match (ended, record.map(ContainerState::of)) {
        (Some(ended), _) => (ended, None),
        (None, Some(end)) if end.phase == Phase::Exited => (running, Some(end)),
        // A start that the previous daemon did not finish counts as not started.
        (None, Some(state)) if info.standalone.is_some() && state.phase != Phase::Running => {
            (created(), None)
        }
        (None, Some(state)) => (state, None),
        (None, None) if info.standalone.as_ref().is_some_and(|standalone| !standalone.started) => {
            (created(), None)
        }
        (None, None) => (running.clone(), Some(running.lost(now_ns))),
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use skep_keeper::config::{ContainerConfig, LogConfig, ProcessConfig, RootFs};

    use super::*;
    use crate::containers::model::host_settings::StoredHostSettings;
    use crate::containers::model::standalone::{StandaloneRecord, StoredNetwork};

    fn info(started: Option<bool>) -> ContainerInfo {
        let none = PathBuf::new;
        let root = RootFs { lower: Vec::new(), upper: none(), work: none(), readonly: false };
        let log = LogConfig { path: none(), size_max_bytes: 0, files_max: 1 };
        let standalone = started.map(|started| {
            Box::new(StandaloneRecord {
                stdin_stays_open: false,
                restarts: crate::containers::model::restart_policy::Restarts::default(),
                requested: String::new(),
                requested_config: String::new(),
                config: ContainerConfig::new("one", root, ProcessConfig::new(["true"]), log),
                network: StoredNetwork::Bridge,
                ports: Vec::new(),
                auto_remove: false,
                started,
                attachment: None,
                joined: Vec::new(),
                host_settings: StoredHostSettings::default(),
            })
        });
        ContainerInfo { standalone, ..ContainerInfo::default() }
    }

    fn record(status: Status) -> Record {
        Record {
            id: "one".into(),
            pid: 7,
            status,
            created_ns: 1,
            started_ns: Some(2),
            finished_ns: None,
            exit_code: Some(3),
            signal: None,
            oom_killed: false,
            error: None,
            warnings: Vec::new(),
            cgroup: String::new(),
            log_bytes_lost: 0,
        }
    }

    #[test]
    fn a_container_that_was_about_to_be_removed_does_not_come_back() {
        let (none, one) = (BTreeSet::new(), BTreeSet::from(["one".to_owned()]));
        assert!(misses_its_files(&record(Status::Running), &none), "the disk may not be mounted yet");
        assert!(!misses_its_files(&record(Status::Running), &one));
        assert!(!misses_its_files(&record(Status::Exited), &none));
    }

    #[test]
    fn what_a_former_daemon_left_is_known() {
        let known = |started, status: Option<Status>| {
            let (state, end) = found(&info(started), None, status.map(record).as_ref(), 9);
            (state.phase, end.and_then(|end| end.exit_code))
        };
        for started in [None, Some(true)] {
            assert_eq!(known(started, Some(Status::Running)), (Phase::Running, None));
            assert_eq!(known(started, Some(Status::Exited)), (Phase::Running, Some(3)));
            assert_eq!(known(started, None), (Phase::Running, Some(137)), "it was killed with its keeper");
        }
        assert_eq!(known(None, Some(Status::Created)), (Phase::Created, None));
        assert_eq!(known(Some(false), None), (Phase::Created, None), "a plain one may not have been started");
        let (state, end) = found(&info(Some(true)), None, Some(&record(Status::Created)), 9);
        assert_eq!((state.phase, state.pid, end), (Phase::Created, None, None), "half a start is none");
        let ended = ContainerState { phase: Phase::Exited, exit_code: Some(5), ..ContainerState::default() };
        assert_eq!(found(&info(Some(true)), Some(ended.clone()), None, 9), (ended, None));
    }
}
