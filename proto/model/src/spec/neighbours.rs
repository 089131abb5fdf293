//! What a standalone container shares with other containers of its node.

/// The containers whose mounts, processes or memory a container uses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// Containers whose volumes and host directories are mounted into it at the same places.
    pub volumes_from: Vec<VolumesFrom>,
    /// The container whose processes it sees, instead of its own alone.
    pub pid_of: Option<String>,
    /// With whom it shares memory.
    pub memory: SharedMemory,
}

/// A container whose mounts another one takes over.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VolumesFrom {
    /// Its name or id.
    pub container: String,
    /// Whether they are read-only; none to keep what each of them is.
    pub read_only: Option<bool>,
}

/// With whom a container shares memory, semaphores and message queues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SharedMemory {
    /// With nobody, or with the node if its `ipc_mode` says so.
    #[default]
    Private,
    /// With containers that ask for it.
    Shareable,
    /// With this container, which must be shareable.
    Container(String),
}
