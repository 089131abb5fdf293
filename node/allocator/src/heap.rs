//! Sets glibc's allocator up, and returns its free memory to the kernel.
#![expect(unsafe_code, reason = "tuning glibc's allocator needs FFI calls")]

/// Blocks of at least this size are returned to the kernel when they are freed.
const MMAP_THRESHOLD_BYTES: i32 = 64 * 1024;
/// Number of heaps that threads share. Each keeps the memory that was freed in it.
const ARENAS_MAX: i32 = 2;
/// How much the amount of free memory must change before it is returned, in bytes. Returning it takes a
/// millisecond or two.
const CHANGE_BYTES: i32 = 512 * 1024;

/// Lets the allocator keep little free memory. Call this before there are other threads.
pub fn keep_heap_small() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt only sets parameters of the allocator.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
        libc::mallopt(libc::M_ARENA_MAX, ARENAS_MAX);
    }
}

/// Turns glibc's fast bins off. Behind the caches, they would only put off merging until the next large request.
pub(crate) fn merge_freed_blocks() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt only sets a parameter of the allocator.
    unsafe {
        libc::mallopt(libc::M_MXFAST, 0);
    }
}

/// Returns free memory to the kernel after a burst of work. Otherwise glibc keeps free memory between used blocks; after
/// 10,000 tasks this was as much as the used memory.
#[derive(Debug, Default)]
pub struct Trimmer {
    free_bytes: i32,
}

impl Trimmer {
    /// Call this every few seconds. It also has the threads empty their caches, for the next call.
    pub fn trim(&mut self) {
        crate::cache_freed_blocks();
        if free_bytes().wrapping_sub(self.free_bytes).wrapping_abs() > CHANGE_BYTES {
            #[cfg(target_env = "gnu")]
            // SAFETY: malloc_trim works under the allocator's own locks.
            unsafe {
                libc::malloc_trim(0);
            }
            self.free_bytes = free_bytes();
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
