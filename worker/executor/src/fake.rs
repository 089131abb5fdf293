//! An executor for tests. It has no containers: tasks "run" until a test ends them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_model::{
    ContainerStatus, EndpointTable, NodeDescription, Redactable, TaskAssignment, TaskError, TaskId,
    TunnelKey, deadlines,
};
use skep_runtime::{Env, Latest};

use crate::fake_disk::Disk;
use crate::fake_volumes::FakeData;
use crate::{Controller, ControllerError, Executor};

/// The command of a program that starts, but that no client can ever reach.
pub const NEVER_READY: &str = "never-ready";

/// The state of a fake container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FakeContainer {
    /// Created but not started.
    Prepared,
    Running,
    /// Running but unhealthy, for this reason.
    Sick(Box<TaskError>),
    /// Ended with this exit code.
    Ended(i32),
}

/// What an agent did to a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FakeEvent {
    Started,
    /// It was running, and was told to stop.
    Stopped,
}

#[derive(Debug, Default)]
struct Machine {
    containers: BTreeMap<TaskId, Latest<FakeContainer>>,
    missing_images: BTreeSet<String>,
    /// The output of containers.
    output: BTreeMap<TaskId, Vec<String>>,
    endpoints: EndpointTable,
    tunnel_key: Option<TunnelKey>,
    disk: Disk,
    is_leaving: bool,
    /// The tasks of the containers that have a volume or a path with data.
    mounting: BTreeMap<TaskId, TaskAssignment>,
    /// The names of the anonymous volumes and paths that each has started on.
    places: BTreeMap<TaskId, Vec<String>>,
    /// The clock for the lease and the time at which that ends, on a machine that protects volumes.
    lease: Option<(Env, Duration)>,
    /// Only on a machine that is watched.
    events: Option<Vec<(FakeEvent, TaskAssignment)>>,
}

/// An executor that only simulates containers.
#[derive(Clone, Debug)]
pub struct FakeExecutor {
    machine: Arc<Mutex<Machine>>,
    /// Number of changes to the description since it was last read.
    descriptions: Latest<u32>,
}

impl Default for FakeExecutor {
    fn default() -> Self {
        Self { machine: Arc::default(), descriptions: Latest::new(0) }
    }
}

impl FakeExecutor {
    /// A machine that records events. A container with a named volume that is told to stop runs on until [`Self::end`].
    pub fn watched() -> Self {
        let watched = Self::default();
        watched.machine.lock().events = Some(Vec::new());
        watched
    }

    /// Makes it a machine that enforces leases by this clock.
    pub fn protect_volumes(&self, env: Env) {
        self.machine.lock().lease = Some((env, Duration::ZERO));
    }

    /// Makes it the host with this number, which reports its own identity and those of its volumes.
    pub fn set_host(&self, number: u64) {
        self.machine.lock().disk.host = Some(number);
    }

    /// Creates an empty volume, unless there is one with this name.
    pub fn create_volume(&self, name: &str) {
        self.with_disk(|disk| disk.create(name));
    }

    /// Removes a volume that no container needs, and returns its data.
    pub fn remove_volume(&self, name: &str) -> Option<FakeData> {
        (!self.uses(&[name.to_owned()])).then(|| self.with_disk(|disk| disk.remove(name)))?
    }

    /// Renames a volume that no container needs, if the new name is free.
    pub fn rename_volume(&self, name: &str, new: &str) -> bool {
        !self.uses(&[name.to_owned()]) && self.with_disk(|disk| disk.rename(name, new))
    }

    /// Lets each running container write to its volumes, and with `enforces`, kills those whose lease has expired.
    pub fn tick(&self, enforces: bool) {
        let (running, is_expired) = (self.running(), enforces && !self.has_lease());
        for task in running {
            if task.spec.is_leased() && is_expired {
                self.end(task.id, 137);
                continue;
            }
            for name in [task.spec.written_volumes(task.service, task.slot), self.places(task.id)].concat() {
                self.machine
                    .lock()
                    .disk
                    .volumes
                    .entry(name)
                    .and_modify(|it| *it.1.entry(task.id).or_default() += 1);
            }
        }
    }

    /// The names of the anonymous volumes and paths that a container has started on.
    pub fn places(&self, task: TaskId) -> Vec<String> {
        self.machine.lock().places.get(&task).cloned().unwrap_or_default()
    }

    /// All volumes with their data.
    pub fn volumes(&self) -> BTreeMap<String, FakeData> {
        self.machine
            .lock()
            .disk
            .volumes
            .iter()
            .map(|(name, volume)| (name.clone(), volume.1.clone()))
            .collect()
    }

    /// Works on the disk. Managers hear of volumes that come or go.
    pub(crate) fn with_disk<T>(&self, work: impl FnOnce(&mut Disk) -> T) -> T {
        let mut machine = self.machine.lock();
        let before: Vec<String> = machine.disk.volumes.keys().cloned().collect();
        let copies = machine.disk.reported_copies.clone();
        let result = work(&mut machine.disk);
        if !machine.disk.volumes.keys().eq(&before) || machine.disk.reported_copies != copies {
            self.descriptions.update(|descriptions| *descriptions += 1);
        }
        result
    }

    /// Whether a container that has not ended mounts one of these volumes.
    pub(crate) fn uses(&self, volumes: &[String]) -> bool {
        let machine = self.machine.lock();
        let is_live =
            |id| machine.containers.get(id).is_some_and(|it| !matches!(it.get(), FakeContainer::Ended(_)));
        let tasks = machine.mounting.iter().filter(|(id, _)| is_live(id));
        let places = |id| machine.places.get(id).cloned().unwrap_or_default();
        tasks
            .flat_map(|(id, it)| [it.spec.binding_volumes(it.service, it.slot), places(id)].concat())
            .any(|name| volumes.contains(&name))
    }

    fn running(&self) -> Vec<TaskAssignment> {
        let machine = self.machine.lock();
        let runs = |id| machine.containers.get(id).is_some_and(|state| state.get() == FakeContainer::Running);
        machine.mounting.iter().filter(|(id, _)| runs(id)).map(|(_, task)| task.clone()).collect()
    }

    fn has_lease(&self) -> bool {
        self.machine.lock().lease.as_ref().is_none_or(|(env, end)| env.uptime() < *end)
    }

    /// The events since the last call.
    pub fn take_events(&self) -> Vec<(FakeEvent, TaskAssignment)> {
        self.machine.lock().events.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Makes the image unavailable from now on.
    pub fn lose_image(&self, image: &str) {
        self.machine.lock().missing_images.insert(image.to_owned());
    }

    /// Sets the output of a container.
    pub fn write(&self, task: TaskId, lines: &[&str]) {
        let lines = lines.iter().map(ToString::to_string).collect();
        self.machine.lock().output.insert(task, lines);
    }

    /// Makes a running container unhealthy.
    pub fn sicken(&self, task: TaskId, output: &str) {
        if let Some(container) = self.machine.lock().containers.get(&task) {
            let error = TaskError::Unhealthy { code: 137, output: Redactable::output(output) };
            container.set(FakeContainer::Sick(error.into()));
        }
    }

    /// Ends a running container as if its process had exited.
    pub fn end(&self, task: TaskId, exit_code: i32) {
        if let Some(container) = self.machine.lock().containers.get(&task) {
            container.set(FakeContainer::Ended(exit_code));
        }
    }

    /// Gives the machine a new tunnel key, which managers should hear about.
    pub fn change_key(&self, key: TunnelKey) {
        self.machine.lock().tunnel_key = Some(key);
        self.descriptions.update(|descriptions| *descriptions += 1);
    }

    /// Tells managers that the host shuts down, or that it is back.
    pub fn set_leaving(&self, is_leaving: bool) {
        self.machine.lock().is_leaving = is_leaving;
        self.descriptions.update(|descriptions| *descriptions += 1);
    }

    /// The state of one container.
    pub fn container(&self, task: TaskId) -> Option<FakeContainer> {
        self.machine.lock().containers.get(&task).map(Latest::get)
    }

    /// All containers and their states.
    pub fn containers(&self) -> BTreeMap<TaskId, FakeContainer> {
        self.machine.lock().containers.iter().map(|(id, container)| (*id, container.get())).collect()
    }

    /// The endpoint table in effect, with all partial ones merged.
    pub fn endpoints(&self) -> EndpointTable {
        self.machine.lock().endpoints.clone()
    }
}

#[boxed_async]
impl Executor for FakeExecutor {
    async fn describe(&self) -> Result<NodeDescription, ControllerError> {
        self.descriptions.update(|descriptions| *descriptions = 0);
        let mut machine = self.machine.lock();
        machine.disk.report_copies();
        Ok(NodeDescription {
            hostname: machine.disk.host.map_or_else(|| "fake".into(), |number| format!("host{number}")),
            architecture: "x86_64".into(),
            os: "linux".into(),
            nano_cpus: 4_000_000_000,
            memory_bytes: 8 << 30,
            engine_version: skep_model::version::VERSION.into(),
            engine_labels: BTreeMap::new(),
            tunnel_key: machine.tunnel_key,
            vxlan_in_wireguard: true,
            data_path_address: String::new(),
            ipv6: false,
            generic: Vec::new(),
            volumes: machine.disk.volumes.keys().cloned().collect(),
            disk_full: false,
            disk_fault: String::new(),
            ranges: None,
            host_id: machine.disk.host_id(),
            data: machine.disk.report(),
        })
    }

    fn host_id(&self) -> u64 {
        self.machine.lock().disk.host_id()
    }

    fn is_leaving(&self) -> bool {
        self.machine.lock().is_leaving
    }

    async fn description_changed(&self) {
        self.descriptions.wait_for(|descriptions| *descriptions > 0).await;
    }

    async fn renew_lease(&self, age: Duration) {
        // As the keeper does: a renewal that is late saves nobody.
        self.running()
            .iter()
            .filter(|task| task.spec.is_leased() && !self.has_lease())
            .for_each(|it| self.end(it.id, 137));
        if let Some((env, end)) = &mut self.machine.lock().lease {
            *end = env.uptime().saturating_sub(age) + deadlines::TASK_LEASE;
        }
    }

    async fn controller(&self, assignment: &TaskAssignment) -> Result<Arc<dyn Controller>, ControllerError> {
        Ok(Arc::new(FakeController { executor: self.clone(), task: assignment.clone() }))
    }

    async fn apply_endpoints(&self, table: &EndpointTable) -> Result<(), ControllerError> {
        self.machine.lock().endpoints.merge(table.clone());
        Ok(())
    }

    async fn retain(&self, tasks: &BTreeSet<TaskId>) -> Result<(), ControllerError> {
        self.machine.lock().containers.retain(|id, _| tasks.contains(id));
        Ok(())
    }
}

#[derive(Debug)]
struct FakeController {
    executor: FakeExecutor,
    task: TaskAssignment,
}

impl FakeController {
    fn container(&self) -> Option<Latest<FakeContainer>> {
        self.executor.machine.lock().containers.get(&self.task.id).cloned()
    }

    /// Only a machine that reports identities has them.
    fn open_places(&self) {
        let open = |disk: &mut Disk| disk.host.map(|_| disk.open_places(&self.task)).unwrap_or_default();
        let names = self.executor.with_disk(open);
        if !names.is_empty() {
            let mut machine = self.executor.machine.lock();
            machine.mounting.insert(self.task.id, self.task.clone());
            machine.places.insert(self.task.id, names);
        }
    }

    /// Returns whether the machine is watched.
    fn record(&self, event: FakeEvent) -> bool {
        self.executor
            .machine
            .lock()
            .events
            .as_mut()
            .map(|events| events.push((event, self.task.clone())))
            .is_some()
    }
}

#[boxed_async]
impl Controller for FakeController {
    async fn prepare(&self) -> Result<(), ControllerError> {
        let mut machine = self.executor.machine.lock();
        let image = &self.task.spec.task.container.image;
        if machine.missing_images.contains(image) {
            return Err(ControllerError::Rejected(TaskError::Image {
                detail: format!("No such image: {image}"),
            }));
        }
        let is_made = machine.containers.contains_key(&self.task.id);
        if let Some(other) = self.task.data.volumes.iter().find(|it| !is_made && !machine.disk.admits(it)) {
            return Err(ControllerError::Rejected(TaskError::Mount {
                detail: format!("volume {} has other data", other.name),
            }));
        }
        for volume in self.task.spec.slot_volumes(self.task.service, self.task.slot) {
            machine.mounting.insert(self.task.id, self.task.clone());
            if !is_made && machine.disk.create(&volume.name) {
                self.executor.descriptions.update(|descriptions| *descriptions += 1);
            }
        }
        machine.containers.entry(self.task.id).or_insert_with(|| Latest::new(FakeContainer::Prepared));
        Ok(())
    }

    async fn start(&self) -> Result<(), ControllerError> {
        let container = self.container().ok_or(ControllerError::Rejected(TaskError::ContainerGone))?;
        if container.get() == FakeContainer::Prepared {
            if self.task.spec.is_leased() && !self.executor.has_lease() {
                container.set(FakeContainer::Ended(128));
                return Err(ControllerError::Rejected(TaskError::WaitingForLease));
            }
            self.open_places();
            container.set(FakeContainer::Running);
            self.record(FakeEvent::Started);
        }
        if self.task.spec.task.container.command == [NEVER_READY] {
            let exit_code = self.wait().await?.exit_code;
            let reason = TaskError::NeverReady { code: exit_code.unwrap_or(0), awaited: "a server".into() };
            return Err(ControllerError::Failed { reason, exit_code });
        }
        Ok(())
    }

    async fn wait(&self) -> Result<ContainerStatus, ControllerError> {
        let container = self.container().ok_or(ControllerError::Rejected(TaskError::ContainerGone))?;
        let over = |state: &FakeContainer| matches!(state, FakeContainer::Ended(_) | FakeContainer::Sick(_));
        match container.wait_for(over).await {
            FakeContainer::Ended(exit_code) => {
                Ok(ContainerStatus { exit_code: Some(exit_code), ..ContainerStatus::default() })
            }
            FakeContainer::Sick(reason) => {
                container.set(FakeContainer::Ended(137));
                Err(ControllerError::Failed { reason: *reason, exit_code: Some(137) })
            }
            FakeContainer::Prepared | FakeContainer::Running => unreachable!("wait_for gives what fits"),
        }
    }

    async fn prepare_again(&self) -> Result<(), ControllerError> {
        let container = self.container().filter(|_| !self.executor.is_leaving());
        container.ok_or(ControllerError::Rejected(TaskError::ContainerGone))?.set(FakeContainer::Prepared);
        Ok(())
    }

    async fn shutdown(&self) -> Result<(), ControllerError> {
        if let Some(container) = self.container() {
            let is_watched = container.get() == FakeContainer::Running && self.record(FakeEvent::Stopped);
            if is_watched && self.task.spec.has_named_volumes() {
                container.wait_for(|state| *state != FakeContainer::Running).await;
            }
            container.update(|state| {
                if !matches!(state, FakeContainer::Ended(_)) {
                    *state = FakeContainer::Ended(143);
                }
            });
        }
        Ok(())
    }

    async fn remove(&self) -> Result<(), ControllerError> {
        let mut machine = self.executor.machine.lock();
        machine.containers.remove(&self.task.id);
        machine.mounting.remove(&self.task.id);
        machine.places.remove(&self.task.id);
        Ok(())
    }

    async fn status(&self) -> Option<ContainerStatus> {
        let exit_code = match self.container()?.get() {
            FakeContainer::Ended(exit_code) => Some(exit_code),
            FakeContainer::Prepared | FakeContainer::Running | FakeContainer::Sick(_) => None,
        };
        Some(ContainerStatus { exit_code, ..ContainerStatus::default() })
    }

    fn is_running(&self) -> bool {
        self.container().is_some_and(|it| matches!(it.get(), FakeContainer::Running | FakeContainer::Sick(_)))
    }

    async fn log_tail(&self) -> Vec<String> {
        self.executor.machine.lock().output.get(&self.task.id).cloned().unwrap_or_default()
    }
}
