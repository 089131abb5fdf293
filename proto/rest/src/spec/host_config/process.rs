//! Settings of a single container's process, and how it shares its node.

use std::net::IpAddr;

use skep_model::{self as model, NamespaceMode, RestartMode, SeccompMode};

use super::fields::HostConfig;
use crate::Unsupported;
use crate::spec::namespace;

/// The kernel's usual period for limits on CPU time, in microseconds.
const CPU_PERIOD_US: u64 = 100_000;

impl HostConfig {
    pub(crate) fn resources(&self) -> Result<model::Resources, Unsupported> {
        let limits = model::Limits {
            nano_cpus: self.cpu_limit(),
            memory_bytes: self.memory,
            pids: u64::try_from(self.pids_limit.unwrap_or_default()).unwrap_or_default(),
            swap_bytes: self.swap()?,
        };
        let reservations =
            model::Reservations { memory_bytes: self.memory_reservation, ..Default::default() };
        Ok(model::Resources { limits, reservations })
    }

    /// Puts the settings of its process into a container's spec.
    pub(crate) fn fill(&self, container: &mut model::ContainerSpec) -> Result<(), Unsupported> {
        let list = |list: &Option<Vec<String>>| list.clone().unwrap_or_default();
        container.groups = list(&self.group_add);
        container.init = self.init;
        container.read_only = self.readonly_rootfs;
        container.hosts =
            self.extra_hosts.iter().flatten().map(|text| host(text)).collect::<Result<_, _>>()?;
        container.dns = model::DnsConfig {
            nameservers: list(&self.dns),
            search: list(&self.dns_search),
            options: list(&self.dns_options),
        };
        container.capability_add = list(&self.cap_add);
        container.capability_drop = list(&self.cap_drop);
        container.sysctls = self.sysctls.clone().unwrap_or_default();
        container.ulimits = self.ulimits.iter().flatten().cloned().map(Into::into).collect();
        container.oom_score_adj = self.oom_score_adj;
        container.privileged = self.privileged;
        container.devices = self.devices.iter().flatten().cloned().map(device).collect();
        container.shm_bytes = self.shm_size;
        container.pid_mode = of_node(&self.pid_mode);
        container.ipc_mode = of_node(&self.ipc_mode);
        container.uts_mode = namespace("HostConfig.UTSMode", &self.uts_mode)?;
        self.security_opt.iter().flatten().try_for_each(|option| secure(container, option))
    }

    /// The limit on CPU time in billionths of a CPU, from either of the two ways to write it.
    pub(crate) fn cpu_limit(&self) -> u64 {
        let period = if self.cpu_period == 0 { CPU_PERIOD_US } else { self.cpu_period };
        match u64::try_from(self.cpu_quota) {
            Ok(quota) if quota != 0 => quota.saturating_mul(1_000_000_000) / period,
            _ => self.nano_cpus,
        }
    }

    /// Swap in addition to memory. The API counts both together.
    pub(crate) fn swap(&self) -> Result<Option<i64>, Unsupported> {
        let memory = i64::try_from(self.memory).unwrap_or(i64::MAX);
        match self.memory_swap {
            0 => Ok(None),
            -1 => Ok(Some(-1)),
            both if both >= memory && memory != 0 => Ok(Some(both - memory)),
            _ => {
                let reason =
                    "it counts memory and swap together, so it must not be smaller than the memory limit";
                Err(Unsupported::value("HostConfig.MemorySwap", reason))
            }
        }
    }

    pub(crate) fn restart(&self) -> Result<RestartMode, Unsupported> {
        let Some(policy) = &self.restart_policy else { return Ok(RestartMode::Never) };
        let refused = |reason: String| Err(Unsupported::value("HostConfig.RestartPolicy", reason));
        match (policy.name.as_str(), policy.maximum_retry_count) {
            ("on-failure", most) => Ok(RestartMode::OnFailure(most)),
            ("" | "no" | "always" | "unless-stopped", 1..) => {
                refused("a maximum retry count goes with on-failure only".into())
            }
            ("" | "no", _) => Ok(RestartMode::Never),
            ("always", _) => Ok(RestartMode::Always),
            ("unless-stopped", _) => Ok(RestartMode::UnlessStopped),
            (other, _) => refused(format!("'{other}' is not one of no, on-failure, always, unless-stopped")),
        }
    }

    pub(crate) fn log(&self) -> model::LogDriver {
        let log = self.log_config.clone().unwrap_or_default();
        model::LogDriver { name: log.kind, options: log.config.unwrap_or_default() }
    }
}

/// A device. Without a path inside it has the same one there, and it may be used in every way.
fn device(device: crate::spec::Device) -> model::Device {
    let mut device = model::Device::from(device);
    if device.target.is_empty() {
        device.target.clone_from(&device.source);
    }
    if device.permissions.is_empty() {
        "rwm".clone_into(&mut device.permissions);
    }
    device
}

/// Turns `name:address` into a line of a hosts file.
fn host(text: &str) -> Result<String, Unsupported> {
    let wrong = || Unsupported::value("HostConfig.ExtraHosts", format!("'{text}' is not NAME:ADDRESS"));
    let (name, address) = text.split_once([':', '=']).ok_or_else(wrong)?;
    let address = address.trim_start_matches('[').trim_end_matches(']');
    if name.is_empty() || (address != "host-gateway" && address.parse::<IpAddr>().is_err()) {
        return Err(wrong());
    }
    Ok(format!("{address} {name}"))
}

/// Whether a mode names the node's namespace. The other modes are among the host settings.
fn of_node(mode: &str) -> NamespaceMode {
    if mode == "host" { NamespaceMode::Host } else { NamespaceMode::Own }
}

/// One option of `SecurityOpt`: `key=value`, in older clients `key:value`.
fn secure(container: &mut model::ContainerSpec, option: &str) -> Result<(), Unsupported> {
    let (key, value) = option.split_once(['=', ':']).unwrap_or((option, ""));
    match (key, value) {
        ("no-new-privileges", "" | "true") => container.no_new_privileges = true,
        ("no-new-privileges", "false") => container.no_new_privileges = false,
        ("seccomp", "unconfined") => container.seccomp = SeccompMode::Unconfined,
        ("seccomp", "builtin" | "default") => container.seccomp = SeccompMode::Default,
        // It is read with the host settings.
        ("seccomp", profile) if profile.trim_start().starts_with('{') => {}
        ("seccomp", _) => {
            let reason = format!(
                "'{option}': send the profile itself, as clients do with --security-opt seccomp=FILE"
            );
            return Err(Unsupported::value("HostConfig.SecurityOpt", reason));
        }
        ("apparmor", profile) if !profile.is_empty() => profile.clone_into(&mut container.apparmor),
        // Containers have no SELinux label.
        ("label", "disable") => {}
        _ => {
            let known =
                "this version of Skep knows no-new-privileges, seccomp, apparmor=PROFILE and label=disable";
            return Err(Unsupported::value("HostConfig.SecurityOpt", format!("'{option}': {known}")));
        }
    }
    Ok(())
}
