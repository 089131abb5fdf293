//! Raises the limit of open files, and tunes the allocator.
#![expect(unsafe_code, reason = "glibc's allocator needs FFI calls")]

use rustix::process::{self, Resource, Rlimit};

/// The default of `fs.nr_open`.
const OPEN_FILES: u64 = 1 << 20;

/// Returns the new limit.
pub(super) fn raise_open_files() -> u64 {
    let set =
        |files| process::setrlimit(Resource::Nofile, Rlimit { current: Some(files), maximum: Some(files) });
    let hard = process::getrlimit(Resource::Nofile).maximum.unwrap_or(OPEN_FILES);
    let _ = set(hard.max(OPEN_FILES)).or_else(|_| set(hard));
    process::getrlimit(Resource::Nofile).current.unwrap_or(OPEN_FILES)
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
