//! Prepares the daemon's process, and returns free memory to the kernel.
#![expect(unsafe_code, reason = "tuning glibc's allocator needs FFI calls")]

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::SigSet;
use skep_runtime::Env;

/// Blocks of at least this size are returned to the kernel when they are freed.
const MMAP_THRESHOLD_BYTES: i32 = 64 * 1024;
/// Number of heaps that threads share. Each keeps the memory that was freed in it.
const ARENAS_MAX: i32 = 2;
/// How often free memory is checked.
const LOOK: Duration = Duration::from_secs(3);
/// How much the amount of free memory must change before it is returned, in bytes. Returning it takes a
/// millisecond or two.
const CHANGE_BYTES: i32 = 512 * 1024;

/// Starts the program again in this process, with smaller caches in the allocator. Returns if that has been done, or fails.
///
/// glibc lets each thread keep seven freed blocks of each size up to 1 KiB. With thirty threads, that adds up to 7 MiB over hours,
/// scattered so that no page around them can be returned. The limit is read only from the environment, at the start.
#[expect(clippy::disallowed_methods, reason = "it is our own binary")]
pub fn limit_thread_caches() {
    const TUNABLES: &str = "GLIBC_TUNABLES";
    let mut arguments = std::env::args_os();
    if std::env::var_os(TUNABLES).is_none()
        && let (Ok(program), Some(name)) = (std::env::current_exe(), arguments.next())
    {
        drop(
            Command::new(program)
                .arg0(name)
                .args(arguments)
                .env(TUNABLES, "glibc.malloc.tcache_max=256")
                .exec(),
        );
    }
}

/// Unblocks signals that the parent blocked, raises the limit of open files, and lets the allocator keep
/// little free memory.
pub(crate) fn prepare() {
    if let Err(error) = skep_engine::raise_open_files() {
        tracing::warn!(%error, "the limit on open files was not raised: it may be too low for many containers");
    }
    if let Err(error) = SigSet::empty().thread_set_mask() {
        tracing::warn!(%error, "signals that the parent blocked stay blocked");
    }
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt only sets parameters of the allocator, and there are no other threads yet.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
        libc::mallopt(libc::M_ARENA_MAX, ARENAS_MAX);
    }
}

/// Undoes what [`prepare`] changed and another program would inherit.
pub(crate) fn undo() {
    skep_engine::restore_open_files();
}

/// Returns free memory to the kernel after a burst of work. Otherwise glibc keeps free memory between used
/// blocks; after 10,000 tasks this was as much as the used memory.
pub(crate) async fn give_back(env: Env) {
    let mut last = 0;
    loop {
        env.sleep(LOOK).await;
        let free = free_bytes();
        if free.wrapping_sub(last).wrapping_abs() > CHANGE_BYTES {
            trim();
            last = free_bytes();
        }
    }
}

/// Bytes that the allocator holds but that are not in use. The counter wraps around, so only differences are
/// meaningful.
fn free_bytes() -> i32 {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallinfo reads counters under the allocator's own locks.
    unsafe {
        libc::mallinfo().fordblks
    }
    #[cfg(not(target_env = "gnu"))]
    0
}

fn trim() {
    #[cfg(target_env = "gnu")]
    // SAFETY: malloc_trim works under the allocator's own locks.
    unsafe {
        libc::malloc_trim(0);
    }
}
