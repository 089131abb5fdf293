//! What a standalone container shares with other containers of its node.

use skep_model::{Neighbours, SharedMemory, VolumesFrom};

use super::fields::HostConfig;
use crate::Unsupported;

impl HostConfig {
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

#[cfg(test)]
mod tests {
    use skep_model::{DiskLimitKind, HostSettings, VendorDevice};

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
