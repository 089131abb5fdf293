//! A fake node, for tests of the API and of its clients.

mod calls;
mod monitoring;
mod swarm;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use parking_lot::{Mutex, MutexGuard};
use skep_macros::boxed_async;
use skep_model::{
    CallPiece, Diagnosis, ExecSpec, HostFacts, Inquiry, NodeCall, NodeId, Protocol, StandaloneSpec, TaskId,
    WaitCondition,
};
use skep_rest::{
    ContainerInspect, ContainerSummary, DeletedImage, Event, ImageInspect, ImageStep, ImageSummary,
    SwarmInit, SwarmJoin, Volume, VolumeCreate,
};
use skep_runtime::Duplex;
use tokio::sync::broadcast;
use tokio_stream::wrappers::BroadcastStream;

use crate::host::daemon_facts::DaemonFacts;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::log_line::{LogLine, LogOptions, LogOrigin};
use crate::host::traits::{Console, Download, Host, LogStream, SwarmState, Upload};

#[cfg(test)]
pub(crate) use swarm::node;
pub use swarm::{NODE, calls};

/// The answers of the fake host. Tests change them as needed.
#[derive(Clone, Debug)]
pub struct FakeNode {
    /// Properties of the machine.
    pub facts: DaemonFacts,
    /// The node's place in a swarm.
    pub swarm: SwarmState,
    /// The error for reads of the swarm's state, if they should fail.
    pub barrier: Option<HostError>,
    /// The result of `doctor`.
    pub diagnosis: Diagnosis,
    /// Ports that the checks of the host find closed.
    pub closed_ports: Vec<u16>,
    /// Ports that other processes use, with the reason to report.
    pub ports: BTreeMap<u16, String>,
    /// The node's containers. Inspecting one returns the data of its summary.
    pub containers: Vec<ContainerSummary>,
    /// Container ids by task.
    pub tasks: BTreeMap<TaskId, String>,
    /// Log lines by container id.
    pub logs: BTreeMap<String, Vec<LogLine>>,
    /// The answers of other nodes. A node that is not listed does not answer.
    pub others: BTreeMap<NodeId, Vec<CallPiece>>,
    pub images: Vec<ImageSummary>,
    /// The node's volumes, each with whether it is in use.
    pub volumes: Vec<(Volume, bool)>,
}

/// A host that answers from a [`FakeNode`].
#[derive(Debug)]
pub struct FakeHost {
    node: Mutex<FakeNode>,
    events: broadcast::Sender<Event>,
    lines: broadcast::Sender<(String, LogLine)>,
}

impl Default for FakeHost {
    fn default() -> Self {
        let node = FakeNode {
            facts: DaemonFacts {
                host: HostFacts {
                    hostname: "fake".into(),
                    architecture: "x86_64".into(),
                    ..HostFacts::default()
                },
                ..DaemonFacts::default()
            },
            swarm: SwarmState::Inactive,
            barrier: None,
            diagnosis: Diagnosis::default(),
            closed_ports: Vec::new(),
            ports: BTreeMap::new(),
            containers: Vec::new(),
            tasks: BTreeMap::new(),
            logs: BTreeMap::new(),
            others: BTreeMap::new(),
            images: Vec::new(),
            volumes: Vec::new(),
        };
        Self { node: Mutex::new(node), events: broadcast::channel(1024).0, lines: broadcast::channel(1024).0 }
    }
}

impl FakeHost {
    /// The answers, to read or change them.
    pub fn node(&self) -> MutexGuard<'_, FakeNode> {
        self.node.lock()
    }

    /// Publishes an event.
    pub fn happens(&self, event: Event) {
        let _ = self.events.send(event);
    }

    /// Adds a line to a container's log, also for clients that follow it.
    pub fn writes(&self, container: &str, line: LogLine) {
        self.node().logs.entry(container.to_owned()).or_default().push(line.clone());
        let _ = self.lines.send((container.to_owned(), line));
    }

    /// Sets a container's state. Returns false if it already had this state.
    fn turn(&self, reference: &str, state: &str) -> Result<bool, HostError> {
        let id = self.container(reference)?.id;
        let mut node = self.node();
        let Some(container) = node.containers.iter_mut().find(|container| container.id == id) else {
            return Ok(false);
        };
        let changed = container.state != state;
        container.state = state.into();
        Ok(changed)
    }

    fn image_named(&self, reference: &str) -> Result<ImageSummary, HostError> {
        let node = self.node();
        let fits = |image: &&ImageSummary| {
            image.id == reference || image.repo_tags.iter().any(|tag| tag == reference)
        };
        let found = node.images.iter().find(fits).cloned();
        found.ok_or_else(|| missing(format!("No such image: {reference}")))
    }
}

fn missing(message: String) -> HostError {
    HostError::new(HostErrorKind::NotFound, message)
}

async fn read(archive: Upload) -> Result<Vec<u8>, HostError> {
    let read: Result<Vec<Bytes>, _> = archive.try_collect().await;
    let read = read.map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
    Ok(read.concat())
}

#[boxed_async]
impl Host for FakeHost {
    fn facts(&self) -> DaemonFacts {
        self.node().facts.clone()
    }

    fn swarm(&self) -> SwarmState {
        self.node().swarm.clone()
    }

    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError> {
        match self.swarm() {
            SwarmState::Inactive => Ok(format!("node of {}", request.advertise_addr)),
            _ => Err(HostError::new(HostErrorKind::AlreadyInSwarm, "This node is already part of a swarm.")),
        }
    }

    async fn swarm_join(&self, _request: SwarmJoin) -> Result<(), HostError> {
        Ok(())
    }

    async fn swarm_restore(&self, backup: Upload, _advertise: &str) -> Result<String, HostError> {
        Ok(format!("restored of {} bytes", read(backup).await?.len()))
    }

    async fn swarm_unlock(&self, key: String) -> Result<(), HostError> {
        let refused = |kind, text: &str| Err(HostError::new(kind, text));
        match self.swarm() {
            SwarmState::Locked if key == "SWMKEY-1-right" => {
                self.node().swarm = SwarmState::Inactive;
                Ok(())
            }
            SwarmState::Locked if key.starts_with("SWMKEY-1-") => {
                refused(HostErrorKind::Unauthorized, "swarm could not be unlocked: invalid key provided")
            }
            SwarmState::Locked => refused(HostErrorKind::Invalid, "invalid key string"),
            _ => refused(HostErrorKind::Conflict, "swarm is not locked"),
        }
    }

    async fn swarm_leave(&self, force: bool) -> Result<(), HostError> {
        if !force {
            return Err(HostError::new(HostErrorKind::NotInSwarm, "the last manager: leave with force"));
        }
        self.node().swarm = SwarmState::Inactive;
        Ok(())
    }

    async fn doctor(&self, _inquiry: Inquiry) -> Result<Diagnosis, HostError> {
        Ok(self.node().diagnosis.clone())
    }

    async fn read_barrier(&self) -> Result<(), HostError> {
        self.node().barrier.clone().map_or(Ok(()), Err)
    }

    fn port_in_use(&self, _protocol: Protocol, port: u16) -> Option<String> {
        self.node().ports.get(&port).cloned()
    }

    fn containers(&self) -> Vec<ContainerSummary> {
        self.node().containers.clone()
    }

    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError> {
        let node = self.node();
        let fits = |container: &&ContainerSummary| {
            container.id.starts_with(reference) || container.names.iter().any(|name| &name[1..] == reference)
        };
        let found = node.containers.iter().find(fits);
        let found = found.ok_or_else(|| missing(format!("No such container: {reference}")))?;
        Ok(ContainerInspect {
            id: found.id.clone(),
            name: found.names.first().cloned().unwrap_or_default(),
            config: serde_json::json!({ "Tty": false, "Image": found.image }),
            state: skep_rest::ContainerState { running: found.state == "running", ..Default::default() },
            ..ContainerInspect::default()
        })
    }

    async fn container_create(&self, name: Option<&str>, spec: &StandaloneSpec) -> Result<String, HostError> {
        let name = format!("/{}", name.unwrap_or("made"));
        let mut node = self.node();
        if node.containers.iter().any(|container| container.names.contains(&name)) {
            return Err(HostError::new(HostErrorKind::Conflict, format!("{name} is in use")));
        }
        let id = format!("id-of{}", name.replace('/', "-"));
        let made = ContainerSummary {
            id: id.clone(),
            names: vec![name],
            image: spec.container.image.clone(),
            state: "created".into(),
            ..ContainerSummary::default()
        };
        node.containers.push(made);
        Ok(id)
    }

    async fn container_start(&self, reference: &str) -> Result<bool, HostError> {
        self.turn(reference, "running")
    }

    async fn container_stop(
        &self,
        reference: &str,
        _grace: Option<Duration>,
        _signal: Option<&str>,
    ) -> Result<bool, HostError> {
        self.turn(reference, "exited")
    }

    async fn container_restart(
        &self,
        reference: &str,
        _grace: Option<Duration>,
        _signal: Option<&str>,
    ) -> Result<(), HostError> {
        self.turn(reference, "running").map(drop)
    }

    async fn container_kill(&self, reference: &str, _signal: &str) -> Result<(), HostError> {
        self.turn(reference, "exited").map(drop)
    }

    fn container_wait(
        &self,
        reference: &str,
        _condition: WaitCondition,
    ) -> Result<BoxFuture<'static, i32>, HostError> {
        self.container(reference)?;
        Ok(Box::pin(std::future::ready(7)))
    }

    async fn container_console(&self, reference: &str, types: bool, _: bool) -> Result<Console, HostError> {
        let id = self.container(reference)?.id;
        // The fake container writes back its input, or else writes what is added to its log.
        let (input, typed) = tokio::sync::mpsc::channel::<Vec<u8>>(4);
        let echo = |mut typed: tokio::sync::mpsc::Receiver<Vec<u8>>| async move {
            typed.recv().await.map(|bytes| (Ok((LogOrigin::Stdout, Bytes::from(bytes))), typed))
        };
        if !types {
            let later = LogOptions { tail: Some(0), follow: true, ..LogOptions::default() };
            let lines = self.container_logs(&id, later).await?;
            return Ok(Console {
                output: lines.map(|line| line.map(|line| (line.origin, line.text))).boxed(),
                input,
                since_ns: 0,
            });
        }
        Ok(Console { output: stream::unfold(typed, echo).boxed(), input, since_ns: 0 })
    }

    async fn container_resize(&self, reference: &str, _rows: u16, _columns: u16) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_remove(&self, reference: &str, force: bool, volumes: bool) -> Result<(), HostError> {
        let id = self.container(reference)?.id;
        let mut node = self.node();
        if volumes {
            // In this fake, all unused volumes belong to the container.
            node.volumes.retain(|(_, used)| *used);
        }
        if !force && node.containers.iter().any(|one| one.id == id && one.state == "running") {
            return Err(HostError::new(HostErrorKind::Conflict, "container is running"));
        }
        node.containers.retain(|container| container.id != id);
        Ok(())
    }

    async fn volumes(&self) -> Vec<(Volume, bool)> {
        self.node().volumes.clone()
    }

    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError> {
        let VolumeCreate { name, labels, driver_opts: options, .. } = request;
        let volume = Volume { name, labels, options, driver: "local".into(), ..Volume::default() };
        self.node().volumes.push((volume.clone(), false));
        Ok(volume)
    }

    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError> {
        self.node().volumes.iter_mut().filter(|it| it.0.name == name).for_each(|it| it.0.name = new.into());
        Ok(())
    }

    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError> {
        let mut node = self.node();
        let found = node.volumes.iter().position(|(volume, _)| volume.name == name);
        match found.map(|at| node.volumes.remove(at)) {
            Some(removed) if removed.1 => {
                node.volumes.push(removed);
                let text = format!("remove {name}: volume is in use - [c1]");
                Err(HostError::new(HostErrorKind::Conflict, text))
            }
            None if !force => {
                Err(HostError::new(HostErrorKind::NotFound, format!("get {name}: no such volume")))
            }
            _ => Ok(()),
        }
    }

    async fn volumes_needed(&self) -> Result<std::collections::BTreeSet<String>, HostError> {
        Ok(std::collections::BTreeSet::new())
    }

    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        self.node().volumes.retain(|(volume, _)| !wanted.contains(&volume.name));
        Ok((wanted, 5))
    }

    async fn containers_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        let goes =
            |container: &ContainerSummary| container.state != "running" && wanted.contains(&container.id);
        let mut node = self.node();
        let gone = node.containers.iter().filter(|one| goes(one)).map(|one| one.id.clone()).collect();
        node.containers.retain(|container| !goes(container));
        Ok((gone, 7))
    }

    fn task_container(&self, task: TaskId) -> Option<String> {
        self.node().tasks.get(&task).cloned()
    }

    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError> {
        // Subscribe before reading the stored lines. Otherwise a line written in between would be missed.
        let mut later = BroadcastStream::new(self.lines.subscribe());
        let mut lines = self.node().logs.get(reference).cloned().unwrap_or_default();
        lines.retain(|line| {
            line.at_ns >= options.since_ns && (options.until_ns == 0 || line.at_ns <= options.until_ns)
        });
        let tail = options.tail.and_then(|tail| usize::try_from(tail).ok()).unwrap_or(lines.len());
        let kept = lines.split_off(lines.len().saturating_sub(tail));
        let past = stream::iter(kept.into_iter().map(Ok));
        if !options.follow {
            return Ok(past.boxed());
        }
        let own = reference.to_owned();
        let later = stream::poll_fn(move |context| later.poll_next_unpin(context)).filter_map(move |line| {
            let line = line.ok().filter(|(container, _)| *container == own).map(|(_, line)| Ok(line));
            std::future::ready(line)
        });
        Ok(past.chain(later).boxed())
    }

    async fn container_exec(&self, _reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError> {
        let (own, mut there) = Duplex::new(8);
        // The fake command writes back its input in upper case, and ends with exit code 3.
        let echo = async move {
            let command = spec.command.command.join(" ").into_bytes();
            let _ = there.outgoing.send(CallPiece::Output { stderr: false, bytes: command }).await;
            while spec.stdin
                && let Some(CallPiece::Input(bytes)) = there.incoming.recv().await
            {
                let bytes = bytes.to_ascii_uppercase();
                let _ = there.outgoing.send(CallPiece::Output { stderr: true, bytes }).await;
            }
            let _ = there.outgoing.send(CallPiece::Exit(3)).await;
        };
        tokio::spawn(echo);
        Ok(own)
    }

    async fn node_call(&self, node: NodeId, _call: NodeCall) -> Result<Duplex<CallPiece>, HostError> {
        let says = self.node().others.get(&node).cloned();
        let says = says.ok_or_else(|| HostError::new(HostErrorKind::Unavailable, "it does not answer"))?;
        if let Some(CallPiece::Failed { missing: true, reason, .. }) = says.first() {
            return Err(missing(reason.clone()));
        }
        let (own, there) = Duplex::new(says.len() + 1);
        for piece in says {
            let sent = there.outgoing.try_send(piece);
            sent.map_err(|error| HostError::new(HostErrorKind::Internal, error))?;
        }
        Ok(own)
    }

    async fn images(&self) -> Result<Vec<ImageSummary>, HostError> {
        Ok(self.node().images.clone())
    }

    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError> {
        let found = self.image_named(reference)?;
        Ok(ImageInspect { id: found.id, repo_tags: found.repo_tags, ..ImageInspect::default() })
    }

    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError> {
        let found = self.image_named(source)?;
        let mut node = self.node();
        let image = node.images.iter_mut().find(|image| image.id == found.id);
        image.into_iter().for_each(|image| image.repo_tags.push(target.to_owned()));
        Ok(())
    }

    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError> {
        let found = self.image_named(reference)?;
        if !force && self.containers().iter().any(|container| container.image_id == found.id) {
            return Err(HostError::new(HostErrorKind::Conflict, "a container uses the image"));
        }
        self.node().images.retain(|image| image.id != found.id);
        Ok(vec![DeletedImage { untagged: Some(reference.to_owned()), deleted: None }])
    }

    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError> {
        let mut node = self.node();
        let (gone, left) =
            std::mem::take(&mut node.images).into_iter().partition(|image| wanted.contains(&image.id));
        node.images = left;
        let freed = gone.iter().map(|image: &ImageSummary| image.size).sum();
        let deleted = gone.into_iter().map(|image| DeletedImage { untagged: None, deleted: Some(image.id) });
        Ok((deleted.collect(), freed))
    }

    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError> {
        let found = self.image_named(reference)?;
        Ok(vec![ImageStep { id: found.id, created_by: "made".into(), ..ImageStep::default() }])
    }

    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError> {
        references.iter().try_for_each(|reference| self.image_named(reference).map(drop))?;
        Ok(stream::iter([Ok(Bytes::from(references.join(" ")))]).boxed())
    }

    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError> {
        let text = String::from_utf8(read(archive).await?);
        let text = text.map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
        Ok(text.split_whitespace().map(str::to_owned).collect())
    }

    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError> {
        let bytes = read(archive).await?.len();
        Ok(format!("sha256:{bytes}-{}-{}", name.unwrap_or("none"), changes.join("+")))
    }

    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError> {
        self.image_import(archive, Some(stack), &[]).await
    }

    fn events(&self) -> BoxStream<'static, Event> {
        BroadcastStream::new(self.events.subscribe())
            .filter_map(|event| std::future::ready(event.ok()))
            .boxed()
    }
}
