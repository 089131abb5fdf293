//! The interface to what else can be done with this node's containers.

use skep_macros::boxed_async;
use skep_rest::{ContainerStats, HostConfig};
use tokio::net::TcpStream;

use crate::host::error::HostError;

/// A list of processes.
#[derive(Clone, Debug, Default)]
pub struct Processes {
    /// The names of the columns.
    pub titles: Vec<String>,
    /// A row for each process.
    pub rows: Vec<Vec<String>>,
}

/// A request to make an image of a container.
#[derive(Clone, Debug, Default)]
pub struct ContainerCommit {
    pub container: String,
    /// The name that the image gets, if any.
    pub name: Option<String>,
    /// A comment for the image's history.
    pub comment: String,
    /// Who made it.
    pub author: String,
    /// Dockerfile instructions that change the image's settings.
    pub changes: Vec<String>,
    /// Whether the container is paused meanwhile.
    pub pause: bool,
}

/// Renames, pauses and looks into containers.
#[boxed_async]
pub trait ContainerCalls {
    /// Gives a container another name.
    ///
    /// # Errors
    /// If there is no such container, it belongs to a task, or the name cannot be used.
    async fn container_rename(&self, reference: &str, name: &str) -> Result<(), HostError>;

    /// Freezes a container's processes, or lets them go on.
    ///
    /// # Errors
    /// If there is no such container, or it is not running or not paused.
    async fn container_pause(&self, reference: &str, paused: bool) -> Result<(), HostError>;

    /// The processes of a container.
    ///
    /// # Errors
    /// If there is no such container, or it does not run.
    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError>;

    /// Connects to a TCP port in a container's network namespace.
    ///
    /// # Errors
    /// If there is no such container, it does not run, or nothing accepts the connection.
    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError>;

    /// Changes the limits and the restart policy of a standalone container. What `update` leaves out stays.
    ///
    /// # Errors
    /// If there is no such container, it belongs to a task, or a limit is wrong.
    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError>;

    /// What a container uses now. One that does not run has zeros.
    ///
    /// # Errors
    /// If there is no such container.
    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError>;

    /// Makes an image of a container, and returns its id.
    ///
    /// # Errors
    /// If there is no such container, or the image cannot be made.
    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError>;
}
