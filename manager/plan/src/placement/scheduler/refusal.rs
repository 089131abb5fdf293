//! The reasons why a node cannot get a task.

use std::fmt;

use skep_model::units::memory_size;
use skep_model::{NodeState, PortConfig};

/// How Docker Swarm's words for nodes that take no tasks end.
pub(super) const NOT_AVAILABLE: &str = "not available for new tasks";

/// Why a node cannot get a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The node is not ready.
    NotReady(NodeState),
    /// The disk of the node has no room for another container.
    DiskFull,
    DiskFault,
    /// Other nodes cannot reach the node, and the task has networks or ports.
    Unreachable,
    /// The node is paused and accepts no new tasks.
    Paused,
    /// The node is drained.
    Drained,
    /// The node does not have enough free resources for what the task reserves.
    Resources(MissingResource),
    /// No node supports this driver.
    Driver(String),
    /// The node does not meet this constraint; empty if a constraint is invalid.
    Constraint(String),
    /// The image does not run on the node's platform.
    Platform {
        /// The node's platform.
        has: String,
        /// The image's platforms.
        asked: String,
    },
    /// A host-mode port of the task is already in use.
    HostPort {
        port: PortConfig,
        /// The service that uses the port.
        by: String,
    },
    /// The node has the maximum number of the service's tasks, which is this many.
    ReplicasMax(u32),
}

/// The resource that is short.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingResource {
    /// CPUs, in billionths of a CPU.
    Cpus {
        /// What the task reserves.
        asked: u64,
        free: u64,
    },
    /// Memory, in bytes.
    Memory {
        /// What the task reserves.
        asked: u64,
        free: u64,
    },
    /// A generic resource.
    Generic {
        kind: String,
        /// Number that the task reserves.
        asked: u64,
        /// Number that is free.
        free: u64,
    },
}

/// The filters that can refuse a node, in the order in which they are applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Filter {
    /// The node is ready and accepts tasks.
    Ready,
    /// CPUs, memory and generic resources.
    Resource,
    /// Volume and log drivers.
    Plugin,
    Constraint,
    /// The image's platforms.
    Platform,
    /// Ports in host mode.
    HostPort,
    /// The maximum number of the service's tasks per node.
    MaxReplicas,
}

impl Filter {
    /// Docker Swarm's message for this many nodes.
    pub(super) fn text(self, count: u32) -> String {
        let nodes = if count == 1 { "node" } else { "nodes" };
        match self {
            Self::Ready => format!("{count} {nodes} {NOT_AVAILABLE}"),
            Self::Resource => format!("insufficient resources on {count} {nodes}"),
            Self::Plugin => format!("missing plugin on {count} {nodes}"),
            Self::Constraint => format!("scheduling constraints not satisfied on {count} {nodes}"),
            Self::Platform => format!("unsupported platform on {count} {nodes}"),
            Self::HostPort => format!("host-mode port already in use on {count} {nodes}"),
            Self::MaxReplicas => "max replicas per node limit exceed".to_owned(),
        }
    }
}

impl Refusal {
    /// The filter that refused.
    pub fn filter(&self) -> Filter {
        match self {
            Self::NotReady(_)
            | Self::DiskFull
            | Self::DiskFault
            | Self::Unreachable
            | Self::Paused
            | Self::Drained => Filter::Ready,
            Self::Resources(_) => Filter::Resource,
            Self::Driver(_) => Filter::Plugin,
            Self::Constraint(_) => Filter::Constraint,
            Self::Platform { .. } => Filter::Platform,
            Self::HostPort { .. } => Filter::HostPort,
            Self::ReplicasMax(_) => Filter::MaxReplicas,
        }
    }

    /// How close the node was to being suitable: the free share of the requested resource, in billionths.
    pub(super) fn nearness(&self) -> u128 {
        let Self::Resources(lack) = self else { return 0 };
        let (MissingResource::Cpus { asked, free }
        | MissingResource::Memory { asked, free }
        | MissingResource::Generic { asked, free, .. }) = lack;
        u128::from(*free) * 1_000_000_000 / u128::from(*asked).max(1)
    }

    /// A message that gives this node as an example.
    pub(super) fn example(&self, hostname: &str) -> String {
        match self {
            Self::Resources(lack) => format!("{lack}, on {hostname}"),
            other => format!("{hostname} {other}"),
        }
    }
}

/// Continues a sentence that begins with the node's name.
impl fmt::Display for Refusal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotReady(state) => write!(out, "is {state}"),
            Self::DiskFull => out.write_str("has a full disk"),
            Self::DiskFault => out.write_str("cannot write to its disk"),
            Self::Unreachable => out.write_str("cannot be reached by other nodes (see \"skep doctor\")"),
            Self::Paused => out.write_str("is paused"),
            Self::Drained => out.write_str("is drained"),
            Self::Resources(lack) => write!(out, "does not have enough free resources ({lack})"),
            Self::Driver(driver) => write!(out, "has no {driver}"),
            Self::Constraint(text) if text.is_empty() => {
                out.write_str("cannot be checked: a constraint is invalid")
            }
            Self::Constraint(text) => write!(out, "does not meet {text}"),
            Self::Platform { has, asked } => write!(out, "is {has}, the image is for {asked}"),
            Self::HostPort { port, by } => {
                write!(out, "has port {}/{} taken by {by}", port.published, port.protocol)
            }
            Self::ReplicasMax(count) => {
                let tasks = if *count == 1 { "task" } else { "tasks" };
                write!(out, "has {count} {tasks} of the service, which is the maximum")
            }
        }
    }
}

impl fmt::Display for MissingResource {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cpus { asked, free } => {
                write!(out, "CPUs: {} asked, at most {} free", cpus(*asked), cpus(*free))
            }
            Self::Memory { asked, free } => {
                write!(out, "memory: {} asked, at most {} free", memory_size(*asked), memory_size(*free))
            }
            Self::Generic { kind, asked, free } => {
                write!(out, "{kind}: {asked} asked, at most {free} free")
            }
        }
    }
}

fn cpus(nano: u64) -> String {
    // Three decimal places are enough for users.
    let milli = nano / 1_000_000;
    let text = format!("{}.{:03}", milli / 1000, milli % 1000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
