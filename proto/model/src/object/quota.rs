//! Caps on what stacks use of a node.

use std::fmt;

use crate::{Cluster, Invalid, limits, name_matches, validate_stack_name};

/// What the tasks and builds of some stacks may use together on each node. Zero means unlimited.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Quota {
    /// The name of a stack, or the beginning of names and a `*`.
    pub stacks: String,
    /// Billionths of a CPU.
    pub nano_cpus: u64,
    pub memory_bytes: u64,
    /// Number of processes and threads.
    pub pids: u64,
}

/// The kernel takes no higher limit: `PID_MAX_LIMIT` in proc(5).
const PIDS_MAX: u64 = 1 << 22;
const NANO_CPUS_MAX: u64 = 100_000 * 1_000_000_000;

impl Quota {
    pub fn is_unlimited(&self) -> bool {
        [self.nano_cpus, self.memory_bytes, self.pids] == [0; 3]
    }

    /// # Errors
    /// If it matches no possible stack, or the kernel would refuse it.
    pub fn validate(&self) -> Result<(), Invalid> {
        let example = self.stacks.strip_suffix('*').map(|start| format!("{start}x"));
        validate_stack_name(example.as_ref().unwrap_or(&self.stacks))?;
        let ranges = [
            ("cpus", self.nano_cpus, limits::NANO_CPUS_MIN..=NANO_CPUS_MAX, "use 0.001 to 100000"),
            ("memory", self.memory_bytes, limits::MEMORY_BYTES_MIN..=1 << 60, "use 4 MiB to 1 EiB"),
            ("pids", self.pids, 1..=PIDS_MAX, "use at most 4194304"),
        ];
        for (field, value, range, reason) in ranges {
            if value != 0 && !range.contains(&value) {
                return Err(Invalid::new(field, reason));
            }
        }
        Ok(())
    }
}

impl Cluster {
    /// The quota that a stack counts against: its own, or else that of the longest pattern.
    pub fn quota_of(&self, stack: &str) -> Option<&Quota> {
        let matching = self.quotas.iter().filter(|quota| name_matches(&quota.stacks, stack));
        matching.max_by_key(|quota| (quota.stacks == stack, quota.stacks.len()))
    }
}

impl fmt::Display for Quota {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "quota of {}:", self.stacks)?;
        let parts = [
            ("memory", (self.memory_bytes >> 20) as f64, "MiB"),
            ("cpus", self.nano_cpus as f64 / 1e9, ""),
            ("pids", self.pids as f64, ""),
        ];
        for (name, value, unit) in parts {
            if value > 0.0 {
                write!(out, " {name}={value}{unit}")?;
            }
        }
        Ok(())
    }
}
