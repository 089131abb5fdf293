//! The settings of a task's container that Docker has only for standalone containers.

use serde::{Deserialize, Serialize};
use skep_model::{DeviceKind, DeviceRule, DiskLimitKind, HostSettings, VendorDevice};

use super::{filled, is_zero};
use crate::{DeviceRequest, HostConfig, ThrottleDevice, Unsupported, WeightDevice};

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
    pub(super) fn of(host_settings: &HostSettings) -> Option<Self> {
        let disks = |kind| host_settings.disks.iter().filter(move |disk| disk.kind == kind);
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
            domainname: host_settings.domain.clone(),
            cpu_shares: host_settings.shares.cpu_shares,
            cpuset_cpus: host_settings.shares.cpus.clone(),
            cpuset_mems: host_settings.shares.memory_nodes.clone(),
            memory_swappiness: host_settings.shares.swappiness,
            oom_kill_disable: host_settings.oom_kill_disabled,
            cgroupns_mode: if host_settings.node_cgroups { "host" } else { "" }.into(),
            masked_paths: host_settings.masked_paths.clone(),
            readonly_paths: host_settings.readonly_paths.clone(),
            seccomp_profile: host_settings.seccomp_profile.clone(),
            device_cgroup_rules: filled(host_settings.device_rules.iter().map(rule).collect()),
            device_requests: filled(host_settings.vendor_devices.iter().map(request).collect()),
            blkio_weight: host_settings.shares.disk_weight,
            blkio_weight_device: filled(weights.collect()),
            blkio_device_read_bps: rates(DiskLimitKind::ReadBytes),
            blkio_device_write_bps: rates(DiskLimitKind::WriteBytes),
            blkio_device_read_iops: rates(DiskLimitKind::Reads),
            blkio_device_write_iops: rates(DiskLimitKind::Writes),
        })
    }

    pub(super) fn into_model(self) -> Result<HostSettings, Unsupported> {
        let host = serde_json::to_value(&self).and_then(serde_json::from_value::<HostConfig>);
        let host_settings = host.map_err(|error| Unsupported::value("HostConfig", error))?.host_settings()?;
        Ok(HostSettings { domain: self.domainname, seccomp_profile: self.seccomp_profile, ..host_settings })
    }
}

fn rule(rule: &DeviceRule) -> String {
    let kind = rule.kind.map_or('a', |kind| if kind == DeviceKind::Block { 'b' } else { 'c' });
    let number = |number: Option<u32>| number.map_or_else(|| "*".into(), |number| number.to_string());
    format!("{kind} {}:{} {}", number(rule.major), number(rule.minor), rule.permissions)
}

fn request(device: &VendorDevice) -> DeviceRequest {
    let gpu = DeviceRequest { capabilities: Some(vec![vec!["gpu".into()]]), ..DeviceRequest::default() };
    match device {
        VendorDevice::Named(name) => DeviceRequest {
            driver: "cdi".into(),
            device_ids: Some(vec![name.clone()]),
            ..DeviceRequest::default()
        },
        VendorDevice::Gpu(name) => DeviceRequest { device_ids: Some(vec![name.clone()]), ..gpu },
        VendorDevice::Gpus(count) => {
            DeviceRequest { count: count.and_then(|count| count.try_into().ok()).unwrap_or(-1), ..gpu }
        }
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
