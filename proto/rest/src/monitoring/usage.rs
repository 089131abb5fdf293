//! What nodes and containers use, now and over time. Docker's API does not have this.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The use of resources, as the mean over some time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Load {
    /// Busy CPUs: 1 is one whole CPU.
    pub cpu: f32,
    /// Bytes of memory, without the cache that the kernel can drop.
    pub memory: f32,
    /// Bytes in use on the disk with Skep's data. Only for nodes.
    pub disk: f32,
    /// Bytes read from disks in a second.
    pub read: f32,
    /// Bytes written to disks in a second.
    pub written: f32,
    /// Bytes received in a second.
    pub received: f32,
    /// Bytes sent in a second.
    pub sent: f32,
    /// The share of the time, from 0 to 1, in which a process waited for a CPU, for memory, and for a disk.
    pub pressure: [f32; 3],
}

/// A line of `GET /system/usage`: what a node and its containers use now.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeUsage {
    /// The whole host.
    pub node: Load,
    /// Size of the disk with Skep's data in bytes.
    pub disk_size: u64,
    /// Running tasks by their ids.
    pub tasks: BTreeMap<String, Load>,
    /// Other running containers by their names.
    pub containers: BTreeMap<String, Load>,
    /// Why there are no figures.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub error: String,
}

/// The answer to `GET /system/history`, and to the same for a node or a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UsageHistory {
    /// The end of the last point, in seconds since 1970.
    pub until: u64,
    /// Seconds that each point covers.
    pub step: u64,
    /// Oldest first. None where nothing was measured.
    pub points: Vec<Option<Load>>,
    /// Nodes whose part is missing, each with the reason.
    pub missing: Vec<String>,
}

impl Load {
    /// All figures, in the order of the fields.
    pub fn to_array(self) -> [f32; 10] {
        let Self { cpu, memory, disk, read, written, received, sent, pressure: [a, b, c] } = self;
        [cpu, memory, disk, read, written, received, sent, a, b, c]
    }

    /// The opposite of [`Self::to_array`].
    pub fn from_array([cpu, memory, disk, read, written, received, sent, pressure @ ..]: [f32; 10]) -> Self {
        Self { cpu, memory, disk, read, written, received, sent, pressure }
    }

    /// This one plus `factor` times the other.
    #[must_use]
    pub fn plus(self, other: Self, factor: f32) -> Self {
        let (own, other) = (self.to_array(), other.to_array());
        Self::from_array(std::array::from_fn(|at| own[at] + other[at] * factor))
    }

    /// What two containers use together. Their pressure is the higher one.
    #[must_use]
    pub fn beside(self, other: Self) -> Self {
        let pressure = std::array::from_fn(|at| self.pressure[at].max(other.pressure[at]));
        Self { pressure, ..self.plus(other, 1.0) }
    }
}
