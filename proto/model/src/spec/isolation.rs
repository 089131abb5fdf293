//! Settings for how strictly a container is isolated from its node.

/// A device of the node that a container may use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Device {
    /// The absolute path on the node, e.g. `/dev/ttyUSB0`. A directory means all devices in it.
    pub source: String,
    /// The absolute path in the container.
    pub target: String,
    /// The allowed operations: one or more of `r` (read), `w` (write) and `m` (create the device node).
    pub permissions: String,
}

/// Which namespace of one kind a container uses (namespaces(7)).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum NamespaceMode {
    /// A new namespace of its own.
    #[default]
    Own,
    /// The node's namespace.
    Host,
}

/// The system calls that a container may make.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum SeccompMode {
    /// Those allowed by Docker's default profile.
    #[default]
    Default,
    /// All system calls.
    Unconfined,
}

/// The kind of network that a task uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum NetworkMode {
    /// The swarm networks named in the spec, plus access to the outside.
    #[default]
    Swarm,
    /// The node's own network: the task listens directly on the node's ports. It has no address or name in
    /// the swarm. `networks` and published ports are empty.
    Host,
    /// Only a loopback interface. `networks` and published ports are empty.
    None,
}
