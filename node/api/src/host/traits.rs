//! The interface to the node behind the API.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use skep_macros::boxed_async;
use skep_manager::ControlApi;
use skep_model::{
    CallPiece, Diagnosis, ExecSpec, Inquiry, NodeCall, NodeId, Protocol, StandaloneSpec, TaskId,
    WaitCondition,
};
use skep_rest::{
    ContainerInspect, ContainerSummary, DeletedImage, Event, ImageInspect, ImageStep, ImageSummary,
    SwarmInit, SwarmJoin, Volume, VolumeCreate,
};
use skep_runtime::Duplex;

use crate::host::builds::BuildHost;
use crate::host::container_calls::ContainerCalls;
use crate::host::container_files::ContainerFiles;
use crate::host::daemon_calls::DaemonCalls;
use crate::host::daemon_facts::DaemonFacts;
use crate::host::error::HostError;
use crate::host::log_line::{LogLine, LogOptions, LogOrigin};
use crate::host::monitoring::Monitoring;
use crate::host::networks::NetworkHost;
use crate::host::registries::RegistryHost;

/// The body of a request, as it arrives.
pub type Upload = BoxStream<'static, std::io::Result<Bytes>>;
/// The body of a response that is produced while it is sent. An error ends it early.
pub type Download = BoxStream<'static, std::io::Result<Bytes>>;
/// Lines of a log, oldest first.
pub type LogStream = BoxStream<'static, Result<LogLine, HostError>>;

/// Everything that the API needs of its node.
#[boxed_async]
pub trait Host:
    BuildHost
    + ContainerCalls
    + ContainerFiles
    + DaemonCalls
    + Monitoring
    + NetworkHost
    + RegistryHost
    + std::fmt::Debug
    + Send
    + Sync
    + 'static
{
    /// Properties of the machine and the daemon.
    fn facts(&self) -> DaemonFacts;

    /// Whether this node is in a swarm, and as what.
    fn swarm(&self) -> SwarmState;

    /// Starts a swarm with this node as its first manager. Returns the node's id.
    ///
    /// # Errors
    /// If the node is already in a swarm, or an address or port cannot be used.
    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError>;

    /// Joins a swarm.
    ///
    /// # Errors
    /// If the node is already in a swarm, no manager accepts it, or an address or port cannot be used.
    async fn swarm_join(&self, request: SwarmJoin) -> Result<(), HostError>;

    /// Restores a swarm from a backup, with this node as its only manager. Returns the node's id.
    ///
    /// # Errors
    /// If the node is already in a swarm, or the backup is invalid.
    async fn swarm_restore(&self, backup: Upload, advertise: &str) -> Result<String, HostError>;

    /// Unlocks a locked manager with its swarm's unlock key.
    ///
    /// # Errors
    /// If the node is not locked, or the key is malformed or wrong. Nothing has changed then.
    async fn swarm_unlock(&self, key: String) -> Result<(), HostError>;

    /// Leaves the swarm and removes all containers of its tasks. Without `force`, only if nothing is lost.
    ///
    /// # Errors
    /// If the node is not in a swarm, or something would be lost.
    async fn swarm_leave(&self, force: bool) -> Result<(), HostError>;

    /// Checks the swarm: has all nodes test themselves and their connections, or returns what they have
    /// recorded, depending on `inquiry`. A node that is in no swarm or cannot reach a manager checks only
    /// itself.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    async fn doctor(&self, inquiry: Inquiry) -> Result<Diagnosis, HostError>;

    /// Waits until this manager's state includes everything that was acknowledged before the call.
    ///
    /// # Errors
    /// If there is no leader or no majority.
    async fn read_barrier(&self) -> Result<(), HostError>;

    /// If another process uses this port of the host: which one, and what to do.
    fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String>;

    /// All containers of this node, newest first. Each `status` text is current.
    fn containers(&self) -> Vec<ContainerSummary>;

    /// A container by id, unique prefix of its id, or name.
    ///
    /// # Errors
    /// If there is none, or several ids have this prefix.
    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError>;

    /// The id of the container on this node that runs or ran the task.
    fn task_container(&self, task: TaskId) -> Option<String>;

    /// Reads a container's log.
    ///
    /// # Errors
    /// If there is no such container, or its log cannot be read.
    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError>;

    /// Runs a command in a container on this node and returns the connection to it. Dropping the connection
    /// does not stop the command.
    ///
    /// # Errors
    /// If there is no such container, it is not running, or the command cannot be started.
    async fn container_exec(&self, reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError>;

    /// Makes a call to another node of the swarm and returns the connection once the node has answered.
    /// Dropping the connection ends the call.
    ///
    /// # Errors
    /// If the node cannot be reached or refuses. The kind is `NotFound` if it has no such container.
    async fn node_call(&self, node: NodeId, call: NodeCall) -> Result<Duplex<CallPiece>, HostError>;

    /// Creates a standalone container without starting it. Returns its id.
    ///
    /// # Errors
    /// If the spec is invalid, the name is taken, the image is missing, or this node has no engine.
    async fn container_create(&self, name: Option<&str>, spec: &StandaloneSpec) -> Result<String, HostError>;

    /// Connects a standalone container to its networks and starts it. Returns false if it was already
    /// running.
    ///
    /// # Errors
    /// If there is no such container, a network or port is not available, or its command cannot be started.
    async fn container_start(&self, reference: &str) -> Result<bool, HostError>;

    /// Stops a container, with the given grace period and signal or else its own. Returns false if it was not running.
    ///
    /// # Errors
    /// If there is no such container or signal, or it cannot be stopped.
    async fn container_stop(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<bool, HostError>;

    /// Stops a standalone container and starts it again.
    ///
    /// # Errors
    /// Those of `container_stop` and `container_start`.
    async fn container_restart(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<(), HostError>;

    /// Sends a signal to a container; SIGKILL if `signal` is empty.
    ///
    /// # Errors
    /// If there is no such container or signal, or the container is not running.
    async fn container_kill(&self, reference: &str, signal: &str) -> Result<(), HostError>;

    /// A future that returns a container's exit code once the condition is met.
    ///
    /// # Errors
    /// If there is no such container.
    fn container_wait(
        &self,
        reference: &str,
        condition: WaitCondition,
    ) -> Result<BoxFuture<'static, i32>, HostError>;

    /// Attaches to a container. If it is not running, the connection waits for its next start. `types` tells that the
    /// caller provides the container's input, and `after_log` that it reads the log first.
    ///
    /// # Errors
    /// If there is no such container, or the caller wants to type into a task.
    async fn container_console(
        &self,
        reference: &str,
        types: bool,
        after_log: bool,
    ) -> Result<Console, HostError>;

    /// Sets the size of a container's terminal, in characters.
    ///
    /// # Errors
    /// If there is no such container, it is not running, or it has no terminal.
    async fn container_resize(&self, reference: &str, rows: u16, columns: u16) -> Result<(), HostError>;

    /// Removes a standalone container, and with `volumes` also its anonymous volumes.
    ///
    /// # Errors
    /// If there is no such container, or it is running and `force` is not set.
    async fn container_remove(&self, reference: &str, force: bool, volumes: bool) -> Result<(), HostError>;

    /// Removes those of the given containers that are standalone and not running. Returns their ids, and the
    /// total size in bytes of the files that they had written.
    ///
    /// # Errors
    /// If one of them cannot be removed completely.
    async fn containers_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError>;

    /// The node's volumes, sorted by name, each with whether a container uses it.
    async fn volumes(&self) -> Vec<(Volume, bool)>;

    /// Creates a volume, or returns the existing one with this name.
    ///
    /// # Errors
    /// If the name or an option is invalid, a volume with this name has other options, or this node has no
    /// engine.
    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError>;

    /// Removes a volume and its data.
    ///
    /// # Errors
    /// If there is no such volume and `force` is not set, or a container uses it.
    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError>;

    /// Gives a volume another name.
    ///
    /// # Errors
    /// If there is no such volume, the name is taken, or a container needs it.
    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError>;

    /// Removes those of the given volumes that no container uses. Returns their names and the number of bytes
    /// freed.
    ///
    /// # Errors
    /// If one of them cannot be removed completely.
    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError>;

    /// The names of the volumes that services need, running or not.
    ///
    /// # Errors
    /// If the node is in a swarm and no manager answers.
    async fn volumes_needed(&self) -> Result<std::collections::BTreeSet<String>, HostError>;

    /// The node's images, newest first.
    ///
    /// # Errors
    /// If the image store cannot be read.
    async fn images(&self) -> Result<Vec<ImageSummary>, HostError>;

    /// An image by name, id or unique prefix of its id.
    ///
    /// # Errors
    /// If there is none.
    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError>;

    /// Adds another name to an image.
    ///
    /// # Errors
    /// If there is no such image, or the name is invalid.
    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError>;

    /// Removes a name from an image. Removing the last name also removes the image's files.
    ///
    /// # Errors
    /// If there is no such image, or a container uses it and `force` is not set.
    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError>;

    /// Removes those of the given images, by id, that no container uses. Returns what was removed and the
    /// number of bytes freed.
    ///
    /// # Errors
    /// If files of one of them cannot be removed.
    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError>;

    /// The steps that built an image, newest first.
    ///
    /// # Errors
    /// If there is no such image.
    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError>;

    /// Writes images to one archive that both OCI and Docker tools can read.
    ///
    /// # Errors
    /// If one of the images does not exist.
    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError>;

    /// Loads an archive of images in OCI or Docker format. Returns the names, or else ids, of the loaded
    /// images.
    ///
    /// # Errors
    /// If the archive is damaged. Nothing of it is kept then.
    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError>;

    /// Creates an image from a tar archive of a root file system. `changes` are Dockerfile instructions.
    /// Returns the image's id.
    ///
    /// # Errors
    /// If the archive or a change is invalid. Nothing of it is kept then.
    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError>;

    /// Creates the image for a project file of this stack from a tar archive, and returns its id.
    ///
    /// # Errors
    /// If the archive is invalid.
    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError>;

    /// The events on this node from now on.
    fn events(&self) -> BoxStream<'static, Event>;
}

/// A connection to a container's input and output.
pub struct Console {
    /// The container's output. Ends when the container ends, or with the reason why the rest is missing.
    pub output: BoxStream<'static, Result<(LogOrigin, Bytes), HostError>>,
    /// The container's input. If the caller types, dropping it closes the container's standard input, unless that stays
    /// open.
    pub input: tokio::sync::mpsc::Sender<Vec<u8>>,
    /// The lines of the log before this time, in nanoseconds since the epoch, are the output that came earlier.
    pub since_ns: u64,
}

impl std::fmt::Debug for Console {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Console").finish_non_exhaustive()
    }
}

/// Whether this node is in a swarm, and as what.
#[derive(Clone, Debug)]
pub enum SwarmState {
    /// The node is not in a swarm.
    Inactive,
    /// The node is a member that is not ready yet.
    Starting(NodeId),
    /// The node is a manager that waits for its unlock key.
    Locked,
    /// The node is a member that cannot work, with the reason.
    Error(NodeId, String),
    /// The node is a working member.
    Member(Box<Member>),
}

/// This node as a member of a swarm.
#[derive(Clone, Debug)]
pub struct Member {
    /// The node's id.
    pub node: NodeId,
    /// The address at which other members reach it, without a port.
    pub address: String,
    /// The address for traffic between containers on different nodes.
    pub data_path: String,
    /// Addresses of the managers, as `address:port`.
    pub managers: Vec<String>,
    /// Validates and carries out changes to the swarm; only on managers.
    pub control: Option<ControlApi>,
    /// The manager that leads, if known.
    pub leader: Option<NodeId>,
    /// Raft ids of the managers that can vote, as far as this manager knows.
    pub voters: BTreeSet<u64>,
}
