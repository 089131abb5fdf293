//! Reads the facts about this host from the kernel.

use std::fs;
use std::path::Path;

use skep_keeper::runtime::missing_controllers;
use skep_model::HostFacts;

use crate::host::apparmor;

/// Reads the facts about this host. The host name is that of the daemon's namespace.
pub fn read_host_facts() -> HostFacts {
    let names = nix::sys::utsname::uname().ok();
    let text = |part: fn(&nix::sys::utsname::UtsName) -> &std::ffi::OsStr| {
        names.as_ref().map(|names| part(names).to_string_lossy().into_owned()).unwrap_or_default()
    };
    HostFacts {
        hostname: text(|names| names.nodename()),
        architecture: text(|names| names.machine()),
        kernel_version: text(|names| names.release()),
        operating_system: operating_system(),
        cpus: std::thread::available_parallelism().map_or(1, |cpus| cpus.get() as u64),
        memory_bytes: memory_bytes(),
        counts_swap: counts_swap(Path::new("/sys/fs/cgroup")),
        missing_controllers: missing_controllers().into_iter().map(str::to_owned).collect(),
        apparmor: apparmor::is_usable(),
        cgroup_version: if fs::exists("/sys/fs/cgroup/cgroup.controllers").unwrap_or(false) { 2 } else { 1 },
    }
}

/// The host name of the daemon's namespace.
pub(crate) fn host_name() -> String {
    let names = nix::sys::utsname::uname().ok();
    names.map(|names| names.nodename().to_string_lossy().into_owned()).unwrap_or_default()
}

/// Whether memory limits can include swap. Version 2 of control groups has the file only below its root.
fn counts_swap(root: &Path) -> bool {
    let below = fs::read_dir(root).into_iter().flatten().flatten();
    root.join("memory/memory.memsw.limit_in_bytes").exists()
        || below.into_iter().any(|entry| entry.path().join("memory.swap.max").exists())
}

fn operating_system() -> String {
    let release = fs::read_to_string("/etc/os-release").unwrap_or_default();
    let name = release.lines().find_map(|line| line.strip_prefix("PRETTY_NAME="));
    name.map_or_else(|| "Linux".to_owned(), |name| name.trim_matches('"').to_owned())
}

fn memory_bytes() -> u64 {
    let memory = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let total = memory.lines().find_map(|line| line.strip_prefix("MemTotal:"));
    let kib = total.and_then(|rest| rest.trim().trim_end_matches("kB").trim().parse::<u64>().ok());
    kib.unwrap_or_default() * 1024
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn swap_is_counted_where_the_kernel_has_a_file_for_it() {
        let root = tempfile::tempdir().unwrap();
        let group = root.path().join("system.slice");
        fs::create_dir(&group).unwrap();
        assert!(!counts_swap(root.path()));
        fs::write(group.join("memory.swap.max"), "max").unwrap();
        assert!(counts_swap(root.path()));
    }
}
