//! The interface to this node's containers.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use skep_logstore::{ContainerLog, LogStore};
use skep_macros::boxed_async;
use skep_model::{CallPiece, ExecSpec, ServiceId, StandaloneSpec, TaskId, WaitCondition};
use skep_rest::{ContainerInspect, ContainerStats, ContainerSummary, HostConfig};
use skep_runtime::Duplex;
use tokio::net::TcpStream;

use super::error::HostError;
use super::logs::{LogOptions, LogOrigin, LogStream};

/// A list of processes.
#[derive(Clone, Debug, Default)]
pub struct Processes {
    /// The names of the columns.
    pub titles: Vec<String>,
    /// A row for each process.
    pub rows: Vec<Vec<String>>,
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

/// Lists and inspects the containers of this node, and reads their logs.
#[boxed_async]
pub trait ContainerHost: Debug + Send + Sync {
    /// All containers of this node, newest first. Each `status` text is current.
    fn containers(&self) -> Vec<ContainerSummary>;

    /// A container by id, unique prefix of its id, or name.
    ///
    /// # Errors
    /// If there is none, or several ids have this prefix.
    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError>;

    /// The id of the container on this node that runs or ran the task.
    fn task_container(&self, task: TaskId) -> Option<String>;

    /// Where this node keeps the logs of tasks. None only for a fake node without a disk.
    fn kept_logs(&self) -> Option<Arc<LogStore>>;

    /// The logs of the service's containers on this node.
    ///
    /// # Errors
    /// If the node is not ready, or the service's log driver stores nothing.
    fn service_logs(&self, service: ServiceId) -> Result<Vec<ContainerLog>, HostError>;

    /// Reads a container's log.
    ///
    /// # Errors
    /// If there is no such container, or its log cannot be read.
    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError>;

    /// The processes of a container.
    ///
    /// # Errors
    /// If there is no such container, or it does not run.
    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError>;

    /// What a container uses now. One that does not run has zeros.
    ///
    /// # Errors
    /// If there is no such container.
    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError>;
}

/// Creates, starts, changes, stops and removes containers.
#[boxed_async]
pub trait LifecycleHost: Debug + Send + Sync {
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

    /// Freezes a container's processes, or lets them go on.
    ///
    /// # Errors
    /// If there is no such container, or it is not running or not paused.
    async fn container_pause(&self, reference: &str, paused: bool) -> Result<(), HostError>;

    /// Gives a container another name.
    ///
    /// # Errors
    /// If there is no such container, it belongs to a task, or the name cannot be used.
    async fn container_rename(&self, reference: &str, name: &str) -> Result<(), HostError>;

    /// Changes the limits and the restart policy of a standalone container. What `update` leaves out stays.
    ///
    /// # Errors
    /// If there is no such container, it belongs to a task, or a limit is wrong.
    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError>;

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
}

/// Connects clients to the commands, consoles and ports of running containers.
#[boxed_async]
pub trait ExecHost: Debug + Send + Sync {
    /// Runs a command in a container on this node and returns the connection to it. Dropping the connection
    /// does not stop the command.
    ///
    /// # Errors
    /// If there is no such container, it is not running, or the command cannot be started.
    async fn container_exec(&self, reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError>;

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

    /// Connects to a TCP port in a container's network namespace.
    ///
    /// # Errors
    /// If there is no such container, it does not run, or nothing accepts the connection.
    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError>;
}
