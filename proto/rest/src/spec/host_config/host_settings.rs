//! Settings of a single container that tie it to its node and to other containers there.

use skep_model::{
    DeviceRule, DiskLimit, DiskLimitKind, HostSettings, Neighbours, SharedMemory, VendorDevice, VolumesFrom,
};

use super::devices::{DeviceRequest, ThrottleDevice, WeightDevice};
use super::fields::HostConfig;
use crate::Unsupported;

impl HostConfig {
    pub(crate) fn host_settings(&self) -> Result<HostSettings, Unsupported> {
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
        )?;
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
                .map(|text| rule(text))
                .collect::<Result<_, _>>()?,
            vendor_devices: self.vendor_devices()?,
            disks: self.disks(),
            oom_kill_disabled: self.oom_kill_disable == Some(true),
            domain: String::new(),
        })
    }

    pub(crate) fn neighbours(&self) -> Result<Neighbours, Unsupported> {
        Ok(Neighbours {
            volumes_from: self
                .volumes_from
                .iter()
                .flatten()
                .map(|text| from(text))
                .collect::<Result<_, _>>()?,
            pid_of: self.pid_of()?,
            memory: self.memory_of()?,
        })
    }

    fn pid_of(&self) -> Result<Option<String>, Unsupported> {
        match (self.pid_mode.as_str(), other(&self.pid_mode)) {
            ("" | "private" | "host", _) => Ok(None),
            (_, Some(container)) => Ok(Some(container)),
            (mode, None) => Err(Unsupported::value(
                "HostConfig.PidMode",
                format!("'{mode}' is not one of host, container:NAME"),
            )),
        }
    }

    fn memory_of(&self) -> Result<SharedMemory, Unsupported> {
        match (self.ipc_mode.as_str(), other(&self.ipc_mode)) {
            ("" | "private" | "host", _) => Ok(SharedMemory::Private),
            ("shareable", _) => Ok(SharedMemory::Shareable),
            (_, Some(container)) => Ok(SharedMemory::Container(container)),
            (mode, None) => {
                let reason = format!("'{mode}' is not one of private, shareable, host, container:NAME");
                Err(Unsupported::value("HostConfig.IpcMode", reason))
            }
        }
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

fn other(mode: &str) -> Option<String> {
    mode.strip_prefix("container:").filter(|name| !name.is_empty()).map(str::to_owned)
}

/// Parses `CONTAINER[:ro|rw]`.
fn from(text: &str) -> Result<VolumesFrom, Unsupported> {
    let (container, mode) = text.split_once(':').unwrap_or((text, ""));
    let read_only = match mode {
        "" => None,
        "ro" => Some(true),
        "rw" => Some(false),
        // `z` and `Z` are for SELinux, which has no effect here.
        "z" | "Z" => None,
        _ => {
            let reason = format!("'{text}': write CONTAINER, CONTAINER:ro or CONTAINER:rw");
            return Err(Unsupported::value("HostConfig.VolumesFrom", reason));
        }
    };
    Ok(VolumesFrom { container: container.to_owned(), read_only })
}

fn rule(text: &str) -> Result<DeviceRule, Unsupported> {
    text.parse::<DeviceRule>()
        .map_err(|error| Unsupported::value("HostConfig.DeviceCgroupRules", error.reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<(HostSettings, Neighbours), String> {
        let host: HostConfig = crate::read_request(text.as_bytes()).map_err(|error| error.to_string())?;
        host.host_settings()
            .and_then(|host_settings| Ok((host_settings, host.neighbours()?)))
            .map_err(|error| error.to_string())
    }

    #[test]
    fn what_dockers_client_sends_is_read() {
        let host_settings = read(
            r#"{"VolumesFrom":["data:ro","other"],"PidMode":"container:db","IpcMode":"container:db","CgroupnsMode":"host",
            "UsernsMode":"host","SecurityOpt":["seccomp={\"defaultAction\":\"SCMP_ACT_ALLOW\"}"],"OomKillDisable":true,
            "DeviceCgroupRules":["c 42:* rmw"],"BlkioWeightDevice":[{"Path":"/dev/sda","Weight":300}],"VolumeDriver":"local",
            "BlkioDeviceReadIOps":[{"Path":"/dev/sda","Rate":5}],"DeviceRequests":[
              {"Driver":"cdi","Count":0,"DeviceIDs":["vendor.com/net=a"],"Capabilities":null,"Options":null},
              {"Driver":"","Count":-1,"DeviceIDs":null,"Capabilities":[["gpu"]],"Options":{}},
              {"Driver":"","Count":0,"DeviceIDs":["1"],"Capabilities":[["gpu"]],"Options":{}}]}"#,
        );
        let (host_settings, beside) = host_settings.unwrap();
        let from = |container: &str, read_only| VolumesFrom { container: container.into(), read_only };
        assert_eq!(beside.volumes_from, [from("data", Some(true)), from("other", None)]);
        assert_eq!((beside.pid_of.as_deref(), host_settings.node_cgroups), (Some("db"), true));
        assert_eq!(beside.memory, SharedMemory::Container("db".into()));
        assert_eq!(host_settings.seccomp_profile.as_deref(), Some(r#"{"defaultAction":"SCMP_ACT_ALLOW"}"#));
        assert_eq!(
            (host_settings.device_rules[0].major, host_settings.device_rules[0].minor),
            (Some(42), None)
        );
        let kinds: Vec<_> = host_settings.disks.iter().map(|disk| (disk.kind, disk.value)).collect();
        assert_eq!(kinds, [(DiskLimitKind::Reads, 5), (DiskLimitKind::Weight, 300)]);
        let devices = [
            VendorDevice::Named("vendor.com/net=a".into()),
            VendorDevice::Gpus(None),
            VendorDevice::Gpu("1".into()),
        ];
        assert_eq!(host_settings.vendor_devices, devices);
        assert!(host_settings.oom_kill_disabled);
        assert_eq!(read("{}").unwrap(), Default::default());
        assert_eq!(read(r#"{"Runtime":"runc","Isolation":"default"}"#).unwrap(), Default::default());
    }

    #[test]
    fn mistakes_are_named() {
        for (text, reported) in [
            (r#"{"PidMode":"container:"}"#, "HostConfig.PidMode: 'container:' is not"),
            (r#"{"IpcMode":"none"}"#, "HostConfig.IpcMode: 'none' is not"),
            (r#"{"UsernsMode":"remap"}"#, "HostConfig.UsernsMode: 'remap': containers"),
            (r#"{"CgroupnsMode":"x"}"#, "HostConfig.CgroupnsMode: 'x': use"),
            (r#"{"VolumeDriver":"nfs"}"#, "HostConfig.VolumeDriver: 'nfs': "),
            (r#"{"DeviceCgroupRules":["c 1:3"]}"#, "HostConfig.DeviceCgroupRules: 'c 1:3' is not"),
            (r#"{"DeviceCgroupRules":["c 1:3 x"]}"#, "HostConfig.DeviceCgroupRules: "),
            (r#"{"DeviceRequests":[{"Driver":"tpu"}]}"#, "HostConfig.DeviceRequests: the driver 'tpu'"),
            (r#"{"DeviceRequests":[{"Count":1}]}"#, "HostConfig.DeviceRequests: only graphics"),
            (
                r#"{"DeviceRequests":[{"Count":-2,"Capabilities":[["gpu"]]}]}"#,
                "HostConfig.DeviceRequests: '-2' is not",
            ),
        ] {
            let refused = read(text).unwrap_err();
            assert!(refused.starts_with(reported), "{refused}");
        }
    }
}
