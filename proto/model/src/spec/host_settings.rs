//! How a container uses its node, beyond what Docker's services can say.

use std::str::FromStr;

use crate::Invalid;

/// A container's settings for its node's CPUs, disks, devices and kernel.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct HostSettings {
    /// How it shares the node's CPUs and disks.
    pub shares: Shares,
    /// The system calls that it may make, in Docker's JSON; none for the default profile.
    pub seccomp_profile: Option<String>,
    /// Paths that are hidden in it; the default ones if none are given.
    pub masked_paths: Option<Vec<String>>,
    /// Paths that it cannot write to; the default ones if none are given.
    pub readonly_paths: Option<Vec<String>>,
    /// Whether it sees all control groups of its node instead of its own.
    pub node_cgroups: bool,
    /// Its domain name, the rest of its host name; empty for none.
    pub domain: String,
    /// Devices that it may use if it makes their nodes itself.
    pub device_rules: Vec<DeviceRule>,
    /// Devices that files of their vendors describe (Container Device Interface).
    pub vendor_devices: Vec<VendorDevice>,
    /// Limits and weights for single disks.
    pub disks: Vec<DiskLimit>,
    /// Whether its processes wait for memory instead of being killed. Control groups of version 1 only.
    pub oom_kill_disabled: bool,
}

/// How a container shares its node's CPUs, memory and disks with others. Zero or empty means the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Shares {
    /// Its weight where CPUs are busy, 2 to 262144; 1024 is normal.
    pub cpu_shares: u64,
    /// The CPUs that it may use, e.g. `0-2,4`.
    pub cpus: String,
    /// The NUMA nodes whose memory it may use.
    pub memory_nodes: String,
    /// Its weight where disks are busy, 10 to 1000.
    pub disk_weight: u16,
    /// Tendency to swap, 0 to 100, on control groups of version 1; none for the node's.
    pub swappiness: Option<u64>,
}

/// Devices that a container may use.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct DeviceRule {
    /// Character devices, block devices, or both if none.
    pub kind: Option<DeviceKind>,
    /// Their major number; none for all.
    pub major: Option<u32>,
    /// Their minor number; none for all.
    pub minor: Option<u32>,
    /// The allowed operations: one or more of `r`, `w` and `m`.
    pub permissions: String,
}

impl FromStr for DeviceRule {
    type Err = Invalid;

    /// Parses a rule in the kernel's syntax, such as `c 42:* rmw`.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let reason = || {
            format!("'{text}' is not a rule like 'c 42:* rmw': a kind (a, b or c), numbers and permissions")
        };
        parse_device_rule(text).ok_or_else(|| Invalid::new("device_rules", reason()))
    }
}

fn parse_device_rule(text: &str) -> Option<DeviceRule> {
    let words: Vec<&str> = text.split(' ').collect();
    let [kind, numbers, permissions] = words[..] else { return None };
    let kind = match kind {
        "a" => None,
        "b" => Some(DeviceKind::Block),
        "c" => Some(DeviceKind::Character),
        _ => return None,
    };
    let (major, minor) = numbers.split_once(':')?;
    let major = if major == "*" { None } else { Some(major.parse().ok()?) };
    let minor = if minor == "*" { None } else { Some(minor.parse().ok()?) };
    if !(1..=3).contains(&permissions.len()) || !permissions.chars().all(|c| "rwm".contains(c)) {
        return None;
    }
    Some(DeviceRule { kind, major, minor, permissions: permissions.to_owned() })
}

/// A device that a file of its vendor describes, with all that a container needs to use it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum VendorDevice {
    /// The device with this full name: `vendor.com/class=name`.
    Named(String),
    /// The graphics card with this number or name.
    Gpu(String),
    /// The first graphics cards, up to this number; all if none.
    Gpus(Option<u64>),
}

/// A kind of device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum DeviceKind {
    /// Devices that are read and written byte by byte.
    Character,
    /// Disks.
    Block,
}

/// A limit or a weight for one disk.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct DiskLimit {
    /// The disk's device on the node, e.g. `/dev/sda`.
    pub path: String,
    /// What is limited.
    pub kind: DiskLimitKind,
    /// Bytes or operations per second, or a weight from 10 to 1000.
    pub value: u64,
}

/// What a [`DiskLimit`] limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum DiskLimitKind {
    /// Bytes that are read per second.
    ReadBytes,
    /// Bytes that are written per second.
    WriteBytes,
    /// Reads per second.
    Reads,
    /// Writes per second.
    Writes,
    /// The container's share where the disk is busy.
    Weight,
}
