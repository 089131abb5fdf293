//! The names of Linux capabilities.

use thiserror::Error;

/// Names in the order of their numbers, from linux/capability.h.
pub const NAMES: [&str; 41] = [
    "CHOWN",
    "DAC_OVERRIDE",
    "DAC_READ_SEARCH",
    "FOWNER",
    "FSETID",
    "KILL",
    "SETGID",
    "SETUID",
    "SETPCAP",
    "LINUX_IMMUTABLE",
    "NET_BIND_SERVICE",
    "NET_BROADCAST",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "IPC_OWNER",
    "SYS_MODULE",
    "SYS_RAWIO",
    "SYS_CHROOT",
    "SYS_PTRACE",
    "SYS_PACCT",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_NICE",
    "SYS_RESOURCE",
    "SYS_TIME",
    "SYS_TTY_CONFIG",
    "MKNOD",
    "LEASE",
    "AUDIT_WRITE",
    "AUDIT_CONTROL",
    "SETFCAP",
    "MAC_OVERRIDE",
    "MAC_ADMIN",
    "SYSLOG",
    "WAKE_ALARM",
    "BLOCK_SUSPEND",
    "AUDIT_READ",
    "PERFMON",
    "BPF",
    "CHECKPOINT_RESTORE",
];

#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("capability {0:?} does not exist")]
pub struct UnknownCapability(String);

/// The capabilities that a name stands for, one bit each. The name may have any case and the prefix `CAP_`, or be `ALL`.
///
/// # Errors
/// If there is no such capability.
pub fn mask(name: &str) -> Result<u64, UnknownCapability> {
    if name.eq_ignore_ascii_case("all") {
        return Ok((1 << NAMES.len()) - 1);
    }
    number(name).map(|number| 1 << number).ok_or_else(|| UnknownCapability(name.to_owned()))
}

/// The kernel's number for a name, in any case and with or without `CAP_`.
pub fn number(name: &str) -> Option<usize> {
    let upper = name.to_ascii_uppercase();
    let plain = upper.strip_prefix("CAP_").unwrap_or(&upper);
    NAMES.iter().position(|known| *known == plain)
}
