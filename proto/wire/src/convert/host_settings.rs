//! Conversions of a container's settings for its node.

use skep_model::{HostSettings, VendorDevice};

use super::{Wire, message, required, words};
use crate::v1::host_settings::Paths;
use crate::v1::vendor_device::Choice;
use crate::{WireError, v1};

words!(DeviceKind { Character, Block });
words!(DiskLimitKind { ReadBytes, WriteBytes, Reads, Writes, Weight });

message!(Shares { cpu_shares, cpus, memory_nodes, disk_weight, swappiness });
message!(DeviceRule { kind, major, minor, permissions });
message!(DiskLimit { path, kind, value });

/// Most containers have none of these settings, and their specs are then as in earlier formats.
impl Wire for HostSettings {
    type Form = Option<v1::HostSettings>;
    fn to_wire(&self) -> Self::Form {
        let paths = |paths: &Option<Vec<String>>| paths.clone().map(|paths| Paths { paths });
        (*self != Self::default()).then(|| v1::HostSettings {
            shares: Some(self.shares.to_wire()),
            seccomp_profile: self.seccomp_profile.clone(),
            masked_paths: paths(&self.masked_paths),
            readonly_paths: paths(&self.readonly_paths),
            node_cgroups: self.node_cgroups,
            domain: self.domain.clone(),
            device_rules: self.device_rules.to_wire(),
            vendor_devices: self.vendor_devices.to_wire(),
            disks: self.disks.to_wire(),
            oom_kill_disabled: self.oom_kill_disabled,
        })
    }
    fn from_wire(form: Self::Form) -> Result<Self, WireError> {
        let Some(form) = form else { return Ok(Self::default()) };
        Ok(Self {
            shares: required(form.shares, "HostSettings.shares")?,
            seccomp_profile: form.seccomp_profile,
            masked_paths: form.masked_paths.map(|all| all.paths),
            readonly_paths: form.readonly_paths.map(|all| all.paths),
            node_cgroups: form.node_cgroups,
            domain: form.domain,
            device_rules: Wire::from_wire(form.device_rules)?,
            vendor_devices: Wire::from_wire(form.vendor_devices)?,
            disks: Wire::from_wire(form.disks)?,
            oom_kill_disabled: form.oom_kill_disabled,
        })
    }
}

impl Wire for VendorDevice {
    type Form = v1::VendorDevice;
    fn to_wire(&self) -> Self::Form {
        let choice = match self {
            Self::Named(name) => Some(Choice::Named(name.clone())),
            Self::Gpu(name) => Some(Choice::Gpu(name.clone())),
            Self::Gpus(count) => count.map(Choice::Gpus),
        };
        v1::VendorDevice { choice }
    }
    fn from_wire(form: Self::Form) -> Result<Self, WireError> {
        Ok(match form.choice {
            Some(Choice::Named(name)) => Self::Named(name),
            Some(Choice::Gpu(name)) => Self::Gpu(name),
            Some(Choice::Gpus(count)) => Self::Gpus(Some(count)),
            None => Self::Gpus(None),
        })
    }
}
