//! Flags of `skep run` and `skep create` for a container's rights and limits.

use std::path::Path;

use clap::Args;
use skep_client::{Failure, read_text};
use skep_model::Ulimit;
use skep_rest::{Device, DeviceRequest, HostConfig};
use skep_terminal::flag_values::pairs;
use skep_terminal::flag_values::ulimit;

use crate::service::flags::KernelFlags;

/// What the container may do on its node, and how much of it.
#[derive(Debug, Args)]
pub(super) struct ContainerSettings {
    /// Give extended privileges to the container: nearly all that root may do on this host.
    #[arg(long)]
    privileged: bool,
    #[command(flatten)]
    kernel: KernelFlags,
    /// Security options: no-new-privileges, seccomp=FILE (a seccomp profile) or unconfined, apparmor=PROFILE or
    /// unconfined, systempaths=unconfined.
    #[arg(long, value_name = "OPTION")]
    security_opt: Vec<String>,
    /// Add a host device to the container. A full name like vendor.com/class=name stands for what a file of the vendor
    /// describes (CDI).
    #[arg(long, value_name = "PATH[:TARGET[:rwm]]|NAME", value_parser = device)]
    device: Vec<DeviceFlag>,
    /// Mount the container's root filesystem as read only.
    #[arg(long)]
    read_only: bool,
    /// Mount a file system in memory.
    #[arg(long, value_name = "PATH[:size=64m,mode=1777]")]
    tmpfs: Vec<String>,
    /// Size of /dev/shm.
    #[arg(long, value_name = "BYTES", value_parser = skep_model::units::parse_bytes)]
    shm_size: Option<u64>,
    /// Run an init inside the container that forwards signals and reaps processes.
    #[arg(long)]
    init: bool,
    /// Add additional groups to join.
    #[arg(long, value_name = "GROUP")]
    group_add: Vec<String>,
    /// Sysctl options.
    #[arg(long, value_name = "NAME=VALUE")]
    sysctl: Vec<String>,
    /// Ulimit options.
    #[arg(long, value_name = "NAME=SOFT[:HARD]", value_parser = ulimit)]
    ulimit: Vec<Ulimit>,
    /// PID namespace to use: host, container:NAME, or one of its own.
    #[arg(long, value_name = "MODE")]
    pid: Option<String>,
    /// IPC mode to use: private, shareable, container:NAME or host.
    #[arg(long, value_name = "MODE")]
    ipc: Option<String>,
    /// UTS namespace to use: host, or one of its own.
    #[arg(long, value_name = "MODE")]
    uts: Option<String>,
    /// Add a custom host-to-IP mapping. host-gateway stands for this host.
    #[arg(long, value_name = "NAME:ADDRESS")]
    add_host: Vec<String>,
    /// Set custom DNS servers.
    #[arg(long, value_name = "ADDRESS")]
    dns: Vec<String>,
    /// Set DNS options.
    #[arg(long, visible_alias = "dns-opt", value_name = "OPTION")]
    dns_option: Vec<String>,
    /// Set custom DNS search domains.
    #[arg(long, value_name = "DOMAIN")]
    dns_search: Vec<String>,
    /// Tune container memory swappiness (0 to 100).
    #[arg(long, value_name = "NUMBER", allow_hyphen_values = true)]
    memory_swappiness: Option<i64>,
}

impl ContainerSettings {
    /// Puts the flags into the request.
    ///
    /// # Errors
    /// If a file that a flag names cannot be read.
    pub(super) fn put(&self, host: &mut HostConfig) -> Result<(), Failure> {
        let list = |list: &Vec<String>| (!list.is_empty()).then(|| list.clone());
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        // Docker's client sends this option as two lists of paths.
        let (open, security): (Vec<_>, Vec<_>) =
            self.security_opt.iter().cloned().partition(|option| option == "systempaths=unconfined");
        if !open.is_empty() {
            (host.masked_paths, host.readonly_paths) = (Some(Vec::new()), Some(Vec::new()));
        }
        host.privileged = self.privileged;
        self.kernel.put(host);
        let security = security.into_iter().map(with_profile).collect::<Result<Vec<_>, _>>()?;
        host.security_opt = list(&security);
        self.put_devices(host);
        host.readonly_rootfs = self.read_only;
        let memory = self.tmpfs.iter().map(|text| text.split_once(':').unwrap_or((text, "")));
        host.tmpfs = (!self.tmpfs.is_empty())
            .then(|| memory.map(|(path, options)| (path.to_owned(), options.to_owned())).collect());
        host.shm_size = self.shm_size.unwrap_or_default();
        host.init = self.init.then_some(true);
        host.group_add = list(&self.group_add);
        host.sysctls = (!self.sysctl.is_empty()).then(|| pairs(&self.sysctl));
        host.ulimits = (!self.ulimit.is_empty()).then(|| self.ulimit.iter().map(Into::into).collect());
        (host.pid_mode, host.ipc_mode, host.uts_mode) = (text(&self.pid), text(&self.ipc), text(&self.uts));
        host.extra_hosts = list(&self.add_host);
        host.dns = list(&self.dns);
        host.dns_options = list(&self.dns_option);
        host.dns_search = list(&self.dns_search);
        host.memory_swappiness = self.memory_swappiness;
        Ok(())
    }

    fn put_devices(&self, host: &mut HostConfig) {
        let (mut devices, mut names) = (Vec::new(), Vec::new());
        for device in &self.device {
            match device {
                DeviceFlag::Path(device) => devices.push(device.clone()),
                DeviceFlag::Name(name) => names.push(name.clone()),
            }
        }
        host.devices = (!devices.is_empty()).then_some(devices);
        let request =
            DeviceRequest { driver: "cdi".into(), device_ids: Some(names), ..DeviceRequest::default() };
        host.device_requests =
            request.device_ids.as_ref().is_some_and(|names| !names.is_empty()).then(|| vec![request]);
    }
}

/// Replaces the path of a profile of system calls by its text: the daemon may not see the file.
fn with_profile(option: String) -> Result<String, Failure> {
    match option.split_once(['=', ':']) {
        Some(("seccomp", path)) if !matches!(path, "unconfined" | "builtin" | "default") => {
            let text = read_text(Path::new(path))?;
            let profile: serde_json::Value = serde_json::from_str(&text).map_err(|error| {
                Failure::Invalid(format!("{path}: not a seccomp profile in JSON: {error}"))
            })?;
            Ok(format!("seccomp={profile}"))
        }
        _ => Ok(option),
    }
}

/// A value of `--device`.
#[derive(Clone, Debug)]
enum DeviceFlag {
    Path(Device),
    /// A full name like `vendor.com/class=name`.
    Name(String),
}

fn device(text: &str) -> Result<DeviceFlag, String> {
    if !text.starts_with('/') && text.contains('/') && text.contains('=') {
        return Ok(DeviceFlag::Name(text.to_owned()));
    }
    path(text).map(DeviceFlag::Path)
}

fn path(text: &str) -> Result<Device, String> {
    let mut parts = text.split(':');
    let path = parts.next().filter(|path| path.starts_with('/'));
    let path = path.ok_or_else(|| format!("'{text}' is not a device like /dev/fuse"))?.to_owned();
    let (second, third) = (parts.next(), parts.next());
    let is_access = |text: &str| !text.is_empty() && text.chars().all(|c| "rwm".contains(c));
    let (target, access) = match (second, third) {
        (Some(access), None) if is_access(access) => (path.clone(), access),
        (target, access) => (target.unwrap_or(&path).to_owned(), access.unwrap_or("rwm")),
    };
    if parts.next().is_some() || !is_access(access) {
        return Err(format!("'{text}': write PATH:TARGET:rwm"));
    }
    Ok(Device { path_on_host: path, path_in_container: target, cgroup_permissions: access.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_are_read_in_every_form() {
        let read = |text: &str| {
            let device = path(text).unwrap();
            format!("{} {} {}", device.path_on_host, device.path_in_container, device.cgroup_permissions)
        };
        assert_eq!(read("/dev/fuse"), "/dev/fuse /dev/fuse rwm");
        assert_eq!(read("/dev/fuse:r"), "/dev/fuse /dev/fuse r");
        assert_eq!(read("/dev/a:/dev/b"), "/dev/a /dev/b rwm");
        assert_eq!(read("/dev/a:/dev/b:rw"), "/dev/a /dev/b rw");
        assert!(device("fuse").is_err() && device("/a:/b:x").is_err() && device("/a:/b:r:w").is_err());
        assert!(
            matches!(device("vendor.com/net=a").unwrap(), DeviceFlag::Name(name) if name == "vendor.com/net=a")
        );
    }
}
