//! The free blocks of one thread, in a list for each size.
#![expect(unsafe_code, reason = "free blocks hold the links of their list")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::ptr::null_mut;

/// glibc's blocks are aligned to this, and have 8 bytes more than a multiple of it. So rounding sizes up wastes nothing.
const STEP: usize = 16;
const CLASSES: usize = 128;
/// The most that one list holds.
const LIST_BYTES: usize = 128 << 10;

/// A range of sizes that get the same blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Class(usize);

impl Class {
    /// None if such blocks are not cached.
    pub(crate) fn of(size: usize, align: usize) -> Option<Self> {
        let class = size.saturating_sub(9) / STEP;
        (class < CLASSES && align <= STEP).then_some(Self(class))
    }

    pub(crate) fn layout(self) -> Layout {
        // SAFETY: the alignment is a power of two, and the size is small.
        unsafe { Layout::from_size_align_unchecked(self.0 * STEP + 24, STEP) }
    }
}

#[derive(Debug)]
struct List {
    /// Each block begins with the address of the next.
    first: Cell<*mut u8>,
    bytes: Cell<usize>,
}

#[derive(Debug)]
pub(crate) struct Cache {
    lists: [List; CLASSES],
    period: Cell<usize>,
}

impl Cache {
    pub(crate) const fn new() -> Self {
        let lists = [const { List { first: Cell::new(null_mut()), bytes: Cell::new(0) } }; CLASSES];
        Self { lists, period: Cell::new(0) }
    }

    pub(crate) fn take(&self, class: Class) -> Option<*mut u8> {
        let list = &self.lists[class.0];
        let block = Some(list.first.get()).filter(|block| !block.is_null())?;
        // SAFETY: `keep` has written the link, and nobody else has had the block since.
        list.first.set(unsafe { block.cast::<*mut u8>().read() });
        list.bytes.set(list.bytes.get() - class.layout().size());
        Some(block)
    }

    /// Returns false if there is no room. The blocks of an earlier period are freed first.
    ///
    /// # Safety
    /// The block is from [`System`], with the layout of its class, and is no longer used.
    pub(crate) unsafe fn keep(&self, class: Class, block: *mut u8, period: usize) -> bool {
        if self.period.replace(period) != period {
            self.empty();
        }
        let list = &self.lists[class.0];
        let bytes = list.bytes.get() + class.layout().size();
        if bytes <= LIST_BYTES {
            // SAFETY: every class is large and aligned enough for an address.
            unsafe { block.cast::<*mut u8>().write(list.first.replace(block)) };
            list.bytes.set(bytes);
        }
        bytes <= LIST_BYTES
    }

    #[cold]
    fn empty(&self) {
        for class in (0..CLASSES).map(Class) {
            while let Some(block) = self.take(class) {
                // SAFETY: that is the contract of `keep`.
                unsafe { System.dealloc(block, class.layout()) };
            }
        }
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        self.empty();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_has_room_for_its_sizes_and_wastes_less_than_a_step() {
        for size in 9..=2_056 {
            let room = Class::of(size, 8).unwrap().layout().size();
            assert!((size..size + STEP).contains(&room), "{size}: {room}");
        }
        assert_eq!([Class::of(1, 1), Class::of(2_057, 8), Class::of(64, 32)], [Some(Class(0)), None, None]);
    }

    #[test]
    fn it_holds_a_limited_number_of_blocks_for_one_period() {
        let (cache, class) = (Cache::new(), Class::of(1_000, 8).unwrap());
        let keep = |period| {
            // SAFETY: the block is new, has the layout of its class, and is freed if the cache refuses it.
            unsafe {
                let block = System.alloc(class.layout());
                let is_kept = cache.keep(class, block, period);
                if !is_kept {
                    System.dealloc(block, class.layout());
                }
                is_kept.then_some(block)
            }
        };
        assert_eq!(std::iter::from_fn(|| keep(1)).count(), LIST_BYTES / 1_000);
        let last = keep(2).unwrap();
        assert_eq!([cache.take(class), cache.take(class)], [Some(last), None]);
        // SAFETY: it was taken out above.
        unsafe { System.dealloc(last, class.layout()) };
    }
}
