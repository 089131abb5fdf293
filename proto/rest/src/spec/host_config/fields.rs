//! Docker's `HostConfig`, its counterpart for tasks, and the conversion of host settings from and to both.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model::{DiskLimit, DiskLimitKind, HostSettings, Shares, VendorDevice};

use super::devices::{DeviceRequest, ThrottleDevice, WeightDevice, device_request, parse_rule, rule_text};
use super::parts::{LogDriver, PortBinding, RestartPolicyName};
use crate::Unsupported;
use crate::spec::{Device, Mount, Ulimit, filled, is_zero};

/// Settings of a standalone container that concern its node (Docker's `HostConfig`).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HostConfig {
    /// Mounts in the short form `source:target[:ro]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binds: Option<Vec<String>>,
    /// More mounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mounts: Option<Vec<Mount>>,
    /// File systems in memory: their options by path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tmpfs: Option<BTreeMap<String, String>>,
    /// `default`, `bridge`, `none`, `host`, `container:NAME`, or a network's name.
    pub network_mode: String,
    /// Names that only this container knows, as `CONTAINER:NAME`, on its first network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links: Option<Vec<String>>,
    /// Published ports: maps a port like `80/tcp` to ports on the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub port_bindings: Option<BTreeMap<String, Option<Vec<PortBinding>>>>,
    /// True if the container is removed as soon as it has ended.
    pub auto_remove: bool,
    /// When it is started again by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_policy: Option<RestartPolicyName>,
    /// Maximum memory in bytes; 0 for unlimited.
    pub memory: u64,
    /// Memory that it keeps when the node runs short, in bytes.
    pub memory_reservation: u64,
    /// Maximum CPU use in billionths of a CPU; 0 for unlimited.
    pub nano_cpus: u64,
    /// Maximum number of processes; 0 or less for unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pids_limit: Option<i64>,
    /// `json-file`, `local` or `none`; the first if empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_config: Option<LogDriver>,
    /// Paths that are hidden in the container, instead of the default ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub masked_paths: Option<Vec<String>>,
    /// Paths that the container cannot write to, instead of the default ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub readonly_paths: Option<Vec<String>>,
    /// The size of the client's terminal. Has no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub console_size: Option<Vec<u64>>,
    /// Tendency to swap, 0 to 100, on control groups of version 1; -1 for the node's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory_swappiness: Option<i64>,
    /// Memory and swap together, in bytes; -1 for unlimited swap.
    pub memory_swap: i64,
    /// Weight where CPUs are busy; 1024 is normal.
    pub cpu_shares: u64,
    /// Microseconds of CPU time in each period; the same limit as `nano_cpus`.
    pub cpu_quota: i64,
    /// That period in microseconds; 100000 if 0.
    pub cpu_period: u64,
    /// The CPUs that it may use: `0-2,4`.
    pub cpuset_cpus: String,
    /// The NUMA nodes whose memory it may use.
    pub cpuset_mems: String,
    /// Weight where disks are busy, 10 to 1000.
    pub blkio_weight: u16,
    /// Whether every port of its image gets a free port of the node.
    pub publish_all_ports: bool,
    /// Additional capabilities.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cap_add: Option<Vec<String>>,
    /// Default capabilities to remove.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cap_drop: Option<Vec<String>>,
    /// Devices of the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub devices: Option<Vec<Device>>,
    /// Upstream DNS servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns: Option<Vec<String>>,
    /// Options for resolv.conf(5).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns_options: Option<Vec<String>>,
    /// Search domains for short names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns_search: Option<Vec<String>>,
    /// Additional hosts: `name:address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extra_hosts: Option<Vec<String>>,
    /// Additional groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_add: Option<Vec<String>>,
    /// Whether it has a small init process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub init: Option<bool>,
    /// `private`, `shareable`, `container:NAME`, or `host` to share memory with the node.
    pub ipc_mode: String,
    /// `container:NAME` to see its processes, or `host` for the node's.
    pub pid_mode: String,
    /// `host` to use the node's hostname.
    #[serde(rename = "UTSMode")]
    pub uts_mode: String,
    /// How likely the kernel is to kill it when memory runs out, from -1000 (never) to 1000.
    pub oom_score_adj: i32,
    /// Whether it may do nearly everything that root may do on the node.
    pub privileged: bool,
    /// Whether its root file system is read-only.
    pub readonly_rootfs: bool,
    /// `no-new-privileges`, `seccomp=` with a profile or `unconfined`, and others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub security_opt: Option<Vec<String>>,
    /// Size of `/dev/shm` in bytes; 0 for the default.
    pub shm_size: u64,
    /// Kernel settings within its own namespaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sysctls: Option<BTreeMap<String, String>>,
    /// Resource limits of its processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ulimits: Option<Vec<Ulimit>>,
    /// Notes for other programs. They have no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub annotations: Option<BTreeMap<String, String>>,
    /// `host` to see all control groups of the node.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cgroupns_mode: String,
    /// `host` or nothing, which is the same: containers have no user namespaces of their own.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub userns_mode: String,
    /// `local` or nothing, which is the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub volume_driver: String,
    /// Containers whose mounts it gets, as `CONTAINER[:ro]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volumes_from: Option<Vec<String>>,
    /// Devices that it may use if it makes their nodes itself, like `c 42:* rmw`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_cgroup_rules: Option<Vec<String>>,
    /// Devices that files of their vendors describe (Container Device Interface).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_requests: Option<Vec<DeviceRequest>>,
    /// Weights where single disks are busy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_weight_device: Option<Vec<WeightDevice>>,
    /// Bytes per second that are read from a disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_device_read_bps: Option<Vec<ThrottleDevice>>,
    /// Bytes per second that are written to a disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_device_write_bps: Option<Vec<ThrottleDevice>>,
    /// Reads per second from a disk.
    #[serde(rename = "BlkioDeviceReadIOps", skip_serializing_if = "Option::is_none")]
    pub blkio_device_read_iops: Option<Vec<ThrottleDevice>>,
    /// Writes per second to a disk.
    #[serde(rename = "BlkioDeviceWriteIOps", skip_serializing_if = "Option::is_none")]
    pub blkio_device_write_iops: Option<Vec<ThrottleDevice>>,
    /// Whether its processes wait for memory instead of being killed, on control groups of version 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oom_kill_disable: Option<bool>,
    /// `runc`, `keeper` or nothing, which are the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub runtime: String,
    /// `default` or nothing, which is the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub isolation: String,
    /// Where the client writes the container's id. Has no effect.
    #[serde(rename = "ContainerIDFile", skip_serializing_if = "String::is_empty")]
    pub container_id_file: String,
}

impl HostConfig {
    pub(crate) fn host_settings(&self) -> Result<HostSettings, Unsupported> {
        self.check_fixed_values()?;
        // Older clients write a colon.
        let options = self.security_opt.iter().flatten().filter_map(|option| option.split_once(['=', ':']));
        let mut profiles =
            options.filter(|(key, text)| *key == "seccomp" && text.trim_start().starts_with('{'));
        let all = |list: &Option<Vec<String>>| list.clone().unwrap_or_default();
        Ok(HostSettings {
            seccomp_profile: profiles.next_back().map(|(_, text)| text.to_owned()),
            shares: self.shares()?,
            masked_paths: self.masked_paths.clone(),
            readonly_paths: self.readonly_paths.clone(),
            node_cgroups: self.cgroupns_mode == "host",
            device_rules: all(&self.device_cgroup_rules)
                .iter()
                .map(|text| parse_rule(text))
                .collect::<Result<_, _>>()?,
            vendor_devices: self.vendor_devices()?,
            disks: self.disks(),
            oom_kill_disabled: self.oom_kill_disable == Some(true),
            domain: String::new(),
        })
    }

    /// Checks the fields for which Skep has no more than one or two values.
    fn check_fixed_values(&self) -> Result<(), Unsupported> {
        let only = |field: &str, value: &str, known: &[&str], reason: &str| match known.contains(&value) {
            true => Ok(()),
            false => Err(Unsupported::value(field, format!("'{value}': {reason}"))),
        };
        only(
            "HostConfig.CgroupnsMode",
            &self.cgroupns_mode,
            &["", "private", "host"],
            "use private or host",
        )?;
        only(
            "HostConfig.UsernsMode",
            &self.userns_mode,
            &["", "host"],
            "containers have no user namespaces: use host",
        )?;
        only("HostConfig.VolumeDriver", &self.volume_driver, &["", "local"], "volumes are local: use local")?;
        only("HostConfig.Isolation", &self.isolation, &["", "default"], "Linux has only the default")?;
        let runtimes = ["", crate::RUNTIME, "runc", "io.containerd.runc.v2"];
        only(
            "HostConfig.Runtime",
            &self.runtime,
            &runtimes,
            "Skep runs containers itself, as runc does: leave it out",
        )
    }

    pub(crate) fn shares(&self) -> Result<Shares, Unsupported> {
        let swappiness = self.memory_swappiness.filter(|value| *value != -1).map(u64::try_from);
        let wrong = |_| Unsupported::value("HostConfig.MemorySwappiness", "must be between 0 and 100, or -1");
        Ok(Shares {
            cpu_shares: self.cpu_shares,
            cpus: self.cpuset_cpus.clone(),
            memory_nodes: self.cpuset_mems.clone(),
            disk_weight: self.blkio_weight,
            swappiness: swappiness.transpose().map_err(wrong)?,
        })
    }

    fn disks(&self) -> Vec<DiskLimit> {
        let rates = [
            (&self.blkio_device_read_bps, DiskLimitKind::ReadBytes),
            (&self.blkio_device_write_bps, DiskLimitKind::WriteBytes),
            (&self.blkio_device_read_iops, DiskLimitKind::Reads),
            (&self.blkio_device_write_iops, DiskLimitKind::Writes),
        ];
        let limit =
            |disk: &ThrottleDevice, kind| DiskLimit { path: disk.path.clone(), kind, value: disk.rate };
        let rates = rates
            .into_iter()
            .flat_map(|(disks, kind)| disks.iter().flatten().map(move |disk| limit(disk, kind)));
        let weight = |disk: &WeightDevice| DiskLimit {
            path: disk.path.clone(),
            kind: DiskLimitKind::Weight,
            value: disk.weight.into(),
        };
        rates.chain(self.blkio_weight_device.iter().flatten().map(weight)).collect()
    }

    fn vendor_devices(&self) -> Result<Vec<VendorDevice>, Unsupported> {
        let wanted = self.device_requests.iter().flatten().map(DeviceRequest::read);
        Ok(wanted.collect::<Result<Vec<_>, _>>()?.concat())
    }
}

/// A task's settings for its node. The fields mean the same as those of [`HostConfig`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskHostConfig {
    #[serde(skip_serializing_if = "String::is_empty")]
    domainname: String,
    #[serde(skip_serializing_if = "is_zero")]
    cpu_shares: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    cpuset_cpus: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    cpuset_mems: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_swappiness: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    oom_kill_disable: bool,
    #[serde(skip_serializing_if = "String::is_empty")]
    cgroupns_mode: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    masked_paths: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    readonly_paths: Option<Vec<String>>,
    /// What `SecurityOpt` has after `seccomp=`.
    #[serde(skip_serializing_if = "Option::is_none")]
    seccomp_profile: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    device_cgroup_rules: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    device_requests: Option<Vec<DeviceRequest>>,
    #[serde(skip_serializing_if = "is_zero")]
    blkio_weight: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    blkio_weight_device: Option<Vec<WeightDevice>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    blkio_device_read_bps: Option<Vec<ThrottleDevice>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    blkio_device_write_bps: Option<Vec<ThrottleDevice>>,
    #[serde(rename = "BlkioDeviceReadIOps", skip_serializing_if = "Option::is_none")]
    blkio_device_read_iops: Option<Vec<ThrottleDevice>>,
    #[serde(rename = "BlkioDeviceWriteIOps", skip_serializing_if = "Option::is_none")]
    blkio_device_write_iops: Option<Vec<ThrottleDevice>>,
}

impl TaskHostConfig {
    /// The settings, or none if all have their default value.
    pub(crate) fn of(host_settings: &HostSettings) -> Option<Self> {
        // Without `..`, so that a new setting does not compile until it has its field in both structs.
        let HostSettings {
            shares,
            seccomp_profile,
            masked_paths,
            readonly_paths,
            node_cgroups,
            domain,
            device_rules,
            vendor_devices,
            disks,
            oom_kill_disabled,
        } = host_settings;
        let Shares { cpu_shares, cpus, memory_nodes, disk_weight, swappiness } = shares;
        let disks = |kind| disks.iter().filter(move |disk| disk.kind == kind);
        let rates = |kind| {
            filled(
                disks(kind)
                    .map(|disk| ThrottleDevice { path: disk.path.clone(), rate: disk.value })
                    .collect(),
            )
        };
        let weights = disks(DiskLimitKind::Weight).map(|disk| WeightDevice {
            path: disk.path.clone(),
            weight: disk.value.try_into().unwrap_or(u16::MAX),
        });
        (*host_settings != HostSettings::default()).then(|| Self {
            domainname: domain.clone(),
            cpu_shares: *cpu_shares,
            cpuset_cpus: cpus.clone(),
            cpuset_mems: memory_nodes.clone(),
            memory_swappiness: *swappiness,
            oom_kill_disable: *oom_kill_disabled,
            cgroupns_mode: if *node_cgroups { "host" } else { "" }.into(),
            masked_paths: masked_paths.clone(),
            readonly_paths: readonly_paths.clone(),
            seccomp_profile: seccomp_profile.clone(),
            device_cgroup_rules: filled(device_rules.iter().map(rule_text).collect()),
            device_requests: filled(vendor_devices.iter().map(device_request).collect()),
            blkio_weight: *disk_weight,
            blkio_weight_device: filled(weights.collect()),
            blkio_device_read_bps: rates(DiskLimitKind::ReadBytes),
            blkio_device_write_bps: rates(DiskLimitKind::WriteBytes),
            blkio_device_read_iops: rates(DiskLimitKind::Reads),
            blkio_device_write_iops: rates(DiskLimitKind::Writes),
        })
    }

    pub(crate) fn into_model(self) -> Result<HostSettings, Unsupported> {
        let host = serde_json::to_value(&self).and_then(serde_json::from_value::<HostConfig>);
        let host_settings = host.map_err(|error| Unsupported::value("HostConfig", error))?.host_settings()?;
        Ok(HostSettings { domain: self.domainname, seccomp_profile: self.seccomp_profile, ..host_settings })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_setting_reads_back() {
        let disk = json!([{ "Path": "/dev/sda", "Rate": 5 }]);
        let request = |driver: &str, count: i64, id: Option<&str>| {
            let gpu = driver.is_empty().then_some([["gpu"]]);
            json!({ "Driver": driver, "Count": count, "DeviceIDs": id.map(|id| [id]), "Capabilities": gpu, "Options": null })
        };
        let sent = json!({
            "Domainname": "example.com", "CpuShares": 512, "CpusetCpus": "0-1", "CpusetMems": "0", "MemorySwappiness": 0,
            "OomKillDisable": true, "CgroupnsMode": "host", "MaskedPaths": [], "ReadonlyPaths": ["/proc/sys"],
            "SeccompProfile": "{}", "DeviceCgroupRules": ["c 42:* rmw", "a *:7 r", "b 8:0 w"], "BlkioWeight": 300,
            "DeviceRequests": [request("cdi", 0, Some("v.com/a=b")), request("", 0, Some("1")), request("", -1, None), request("", 2, None)],
            "BlkioWeightDevice": [{ "Path": "/dev/sda", "Weight": 20 }], "BlkioDeviceReadBps": disk,
            "BlkioDeviceWriteBps": disk, "BlkioDeviceReadIOps": disk, "BlkioDeviceWriteIOps": disk,
        });
        let host_settings =
            serde_json::from_value::<TaskHostConfig>(sent.clone()).unwrap().into_model().unwrap();
        assert_eq!(json!(TaskHostConfig::of(&host_settings)), sent);
        assert_eq!(TaskHostConfig::of(&HostSettings::default()), None);
    }
}
