//! The node on which a project runs, and what ties a service to a host.

use crate::{Mount, NodeId, ServiceMode, ServiceSpec};

/// The id of the node on which the service runs unless it asks for more. `skep up` sets it. Any other value means none.
pub const HOME_LABEL: &str = "skep.home";
/// Where containers look for Docker's API. Every node can serve it there.
pub const DOCKER_SOCKETS: [&str; 2] = ["/var/run/docker.sock", "/run/docker.sock"];

impl ServiceSpec {
    /// See [`HOME_LABEL`].
    pub fn home(&self) -> Option<NodeId> {
        self.labels.get(HOME_LABEL)?.parse().ok()
    }

    /// Whether it has a home, and asks for no more than one task at a time.
    pub fn stays_home(&self) -> bool {
        let is_single_job = match self.mode {
            ServiceMode::ReplicatedJob { max_concurrent, total_completions } => {
                max_concurrent == 1 || total_completions <= 1
            }
            _ => false,
        };
        self.home().is_some() && (self.is_single() || is_single_job)
    }

    /// Whether it mounts a path or device that other nodes may lack, or have with other contents.
    pub fn uses_its_host(&self) -> bool {
        let container = &self.task.container;
        let has_devices = !container.devices.is_empty() || !container.host_settings.vendor_devices.is_empty();
        has_devices || self.bind_sources().any(|source| !DOCKER_SOCKETS.contains(&source))
    }

    /// Whether all that it uses of its host are read-only files of its project, of which any node can get a copy.
    pub fn uses_only_sent_files(&self) -> bool {
        let container = &self.task.container;
        let has_devices = !container.devices.is_empty() || !container.host_settings.vendor_devices.is_empty();
        let mut binds = container.mounts.iter().filter(|mount| mount.bind_source().is_some());
        self.uses_its_host()
            && !has_devices
            && binds.all(|mount| mount.read_only && container.has_copy_of(mount))
    }

    pub fn mounts_docker_socket(&self) -> bool {
        self.bind_sources().any(|source| DOCKER_SOCKETS.contains(&source))
    }

    fn bind_sources(&self) -> impl Iterator<Item = &str> {
        self.task.container.mounts.iter().filter_map(Mount::bind_source)
    }
}
