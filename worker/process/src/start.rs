//! Detaches a process from the daemon, and takes its privileges away.
#![expect(unsafe_code, reason = "fork and signals need FFI calls")]

use std::io;
use std::os::unix::fs::MetadataExt;

use rustix::process::{self, DumpableBehavior, Gid, Uid};
use rustix::thread::{self, CapabilitySet, CapabilitySets};

/// The user `nobody` and the group `nogroup`.
pub const NOBODY: u32 = 65534;

/// Tells the running program from any other file, also from one with the same version.
#[must_use]
pub fn own_build() -> String {
    let file = std::fs::metadata("/proc/self/exe").map(|file| (file.ino(), file.mtime(), file.len()));
    format!("{} {:?}", env!("CARGO_PKG_VERSION"), file.unwrap_or_default())
}

/// Forks. Returns true in the child, which has a session of its own. No other thread may run yet.
pub fn detach() -> io::Result<bool> {
    // SAFETY: the process has one thread, so the child holds no lock of a thread that it lacks.
    match unsafe { libc::fork() } {
        0 => {
            process::setsid()?;
            // SAFETY: the set is valid when it is zeroed and emptied, and no handler is installed.
            unsafe {
                let mut none = std::mem::zeroed();
                libc::sigemptyset(&raw mut none);
                libc::sigprocmask(libc::SIG_SETMASK, &raw const none, std::ptr::null_mut());
                libc::signal(libc::SIGPIPE, libc::SIG_IGN);
            }
            Ok(true)
        }
        -1 => Err(io::Error::last_os_error()),
        _ => Ok(false),
    }
}

/// These calls change only the calling thread, so no other may run yet.
pub fn drop_privileges(user: u32, group: u32) -> io::Result<()> {
    if process::geteuid().is_root() {
        if [user, group].iter().any(|id| [0, u32::MAX].contains(id)) {
            return Err(io::Error::other("they are not unprivileged"));
        }
        for bit in 0..u64::BITS {
            // The kernel refuses the numbers that it has no capability for.
            let _ = thread::remove_capability_from_bounding_set(CapabilitySet::from_bits_retain(1 << bit));
        }
        let (user, group) = (Uid::from_raw(user), Gid::from_raw(group));
        thread::set_thread_groups(&[])?;
        thread::set_thread_res_gid(group, group, group)?;
        thread::set_thread_res_uid(user, user, user)?;
    }
    let none = CapabilitySet::empty();
    thread::set_capabilities(None, CapabilitySets { effective: none, permitted: none, inheritable: none })?;
    thread::set_no_new_privs(true)?;
    Ok(process::set_dumpable_behavior(DumpableBehavior::NotDumpable)?)
}
