//! Detaches the process, takes its privileges away, and tunes its allocator.
#![expect(unsafe_code, reason = "fork, signals and glibc's allocator need FFI calls")]

use std::io;

use rustix::process::{self, DumpableBehavior, Gid, Resource, Rlimit, Uid};
use rustix::thread::{self, CapabilitySet, CapabilitySets};

/// The default of `fs.nr_open`.
const OPEN_FILES: u64 = 1 << 20;

/// Forks. Returns true in the child, which has a session of its own. No other thread may run yet.
pub(super) fn detach() -> io::Result<bool> {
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

/// Returns the new limit.
pub(super) fn raise_open_files() -> u64 {
    let set =
        |files| process::setrlimit(Resource::Nofile, Rlimit { current: Some(files), maximum: Some(files) });
    let hard = process::getrlimit(Resource::Nofile).maximum.unwrap_or(OPEN_FILES);
    let _ = set(hard.max(OPEN_FILES)).or_else(|_| set(hard));
    process::getrlimit(Resource::Nofile).current.unwrap_or(OPEN_FILES)
}

/// These calls change only the calling thread, so no other may run yet.
pub(super) fn drop_privileges(user: u32, group: u32) -> io::Result<()> {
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

/// Keeps freed buffers in the heap. By default, each would go back to the kernel and be faulted in again.
pub(super) fn tune_allocator() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt only sets parameters of the allocator, and there are no other threads yet.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, 1 << 20);
        libc::mallopt(libc::M_TRIM_THRESHOLD, 4 << 20);
    }
}

pub(super) fn return_free_memory() {
    #[cfg(target_env = "gnu")]
    // SAFETY: malloc_trim takes the allocator's locks, and touches only free memory.
    unsafe {
        libc::malloc_trim(0);
    }
}
