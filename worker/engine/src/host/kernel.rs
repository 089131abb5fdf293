//! Tries the features of the kernel that containers need. Its version does not tell: distributions backport some, and
//! leave out others.
#![expect(unsafe_code, reason = "system calls are tried with arguments that no safe wrapper accepts")]

use std::path::Path;

use nix::errno::Errno;
use nix::libc::{self, c_long};
use rustix::mount::{FsOpenFlags, fsopen};

/// The highest descriptor, which is never open.
const NO_DESCRIPTOR: c_long = u32::MAX as c_long;
/// Each feature with a system call, arguments for which it does nothing, and the error of a kernel that has the feature.
const CALLS: [(&str, c_long, [c_long; 3], Option<Errno>); 6] = [
    ("clone3(2)", libc::SYS_clone3, [0; 3], Some(Errno::EINVAL)),
    ("openat2(2)", libc::SYS_openat2, [-1, 0, 0], Some(Errno::EINVAL)),
    ("fsopen(2)", libc::SYS_fsopen, [0; 3], Some(Errno::EFAULT)),
    ("mount_setattr(2)", libc::SYS_mount_setattr, [-1, 0, 0], Some(Errno::EINVAL)),
    (
        "close_range(2) with CLOSE_RANGE_CLOEXEC",
        libc::SYS_close_range,
        [NO_DESCRIPTOR, NO_DESCRIPTOR, libc::CLOSE_RANGE_CLOEXEC as c_long],
        None,
    ),
    (
        "seccomp filters",
        libc::SYS_seccomp,
        [libc::SECCOMP_SET_MODE_FILTER as c_long, 0, 0],
        Some(Errno::EFAULT),
    ),
];
const NAMESPACES: [&str; 6] = ["cgroup", "ipc", "mnt", "net", "pid", "uts"];
const FILE_SYSTEMS: [&str; 6] = ["overlay", "tmpfs", "proc", "sysfs", "devpts", "mqueue"];

/// The names of what the kernel lacks for containers, apart from their network. Needs root, and may load modules.
pub fn missing_kernel_features() -> Vec<String> {
    let calls = CALLS.into_iter().filter_map(|(name, number, [first, second, third], expected)| {
        // SAFETY: all pointers are null and all sizes zero, and no descriptor is an open one.
        let answer = unsafe { libc::syscall(number, first, second, third, 0_usize, 0_usize) };
        (Errno::result(answer).err() != expected).then(|| name.to_owned())
    });
    let namespaces = NAMESPACES.into_iter().filter(|name| !Path::new("/proc/self/ns").join(name).exists());
    let is_unknown =
        |name: &&str| matches!(fsopen(*name, FsOpenFlags::FSOPEN_CLOEXEC), Err(rustix::io::Errno::NODEV));
    calls
        .chain(namespaces.map(|name| format!("{name} namespaces")))
        .chain(FILE_SYSTEMS.into_iter().filter(is_unknown).map(|name| format!("the file system {name}")))
        .collect()
}
