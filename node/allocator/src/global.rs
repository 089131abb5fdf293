//! The allocator. Small blocks always have the layout of their class, so caching can begin at any time.
#![expect(unsafe_code, reason = "an allocator hands out raw memory")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use crate::cache::{Cache, Class};

/// Zero while nothing is cached.
static PERIOD: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static CACHE: Cache = const { Cache::new() };
}

/// Starts caching, or a new period of it: each thread empties its cache when it next frees a block. Processes that never
/// call this have no caches.
pub fn cache_freed_blocks() {
    if PERIOD.fetch_add(1, Relaxed) == 0 {
        crate::heap::merge_freed_blocks();
    }
}

struct Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn class_of(layout: Layout) -> Option<Class> {
    Class::of(layout.size(), layout.align())
}

// SAFETY: every block is from `System`, with the layout that was asked for or that of its class, and goes back with the same.
// A block in a cache belongs to that cache alone. Thread-local storage does not use the global allocator.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let class = class_of(layout);
        let cached = class.filter(|_| PERIOD.load(Relaxed) != 0);
        let cached = cached.and_then(|class| CACHE.try_with(|cache| cache.take(class)).ok()?);
        // SAFETY: neither layout is empty.
        cached.unwrap_or_else(|| unsafe { System.alloc(class.map_or(layout, Class::layout)) })
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let (class, period) = (class_of(layout), PERIOD.load(Relaxed));
        let is_kept = class.filter(|_| period != 0).is_some_and(|class| {
            // SAFETY: the caller gives the block up.
            CACHE.try_with(|cache| unsafe { cache.keep(class, block, period) }) == Ok(true)
        });
        if !is_kept {
            // SAFETY: it was allocated with this layout.
            unsafe { System.dealloc(block, class.map_or(layout, Class::layout)) };
        }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: neither layout is empty.
        unsafe { System.alloc_zeroed(class_of(layout).map_or(layout, Class::layout)) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller promises that the block has this layout, and that the size is valid with its alignment.
        unsafe {
            let wanted = Layout::from_size_align_unchecked(size, layout.align());
            match (class_of(layout), class_of(wanted)) {
                (None, None) => System.realloc(block, layout, size),
                (old, new) if old == new => block,
                _ => {
                    let moved = self.alloc(wanted);
                    if !moved.is_null() {
                        moved.copy_from_nonoverlapping(block, layout.size().min(size));
                        self.dealloc(block, layout);
                    }
                    moved
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn contents_survive_growth_reuse_other_threads_and_new_periods() {
        let early = vec![7_u8; 100];
        let (sender, receiver) = mpsc::sync_channel::<Vec<u8>>(300);
        let is_whole = |bytes: &[u8]| bytes.iter().enumerate().all(|(at, byte)| *byte == at as u8);
        std::thread::scope(|scope| {
            for sender in [sender.clone(), sender] {
                scope.spawn(move || {
                    for length in 0..2_200 {
                        let mut bytes = Vec::new();
                        (0..length).for_each(|at: usize| bytes.push(at as u8));
                        bytes.shrink_to_fit();
                        assert!(vec![0_u8; length].iter().all(|byte| *byte == 0));
                        sender.send(bytes).unwrap();
                    }
                });
            }
            for mut bytes in receiver {
                if bytes.len().is_multiple_of(500) {
                    cache_freed_blocks();
                }
                assert!(is_whole(&bytes));
                bytes.truncate(bytes.len() / 3);
                bytes.shrink_to_fit();
                assert!(is_whole(&bytes));
            }
        });
        assert_eq!(early, [7; 100]);
    }
}
