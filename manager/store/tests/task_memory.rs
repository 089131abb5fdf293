//! Measures how much memory a pending task takes, including its share of all indexes.
#![expect(unsafe_code, reason = "a counting allocator cannot be made without")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering};

static IN_USE: AtomicUsize = AtomicUsize::new(0);

struct Counting;

// SAFETY: all calls are passed on unchanged to the system's allocator.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        IN_USE.fetch_add(layout.size(), Ordering::Relaxed);
        // SAFETY: the caller fulfils this function's contract, which is the same as that of the system's
        // allocator.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        IN_USE.fetch_sub(layout.size(), Ordering::Relaxed);
        // SAFETY: as above; the pointer came from the system's allocator.
        unsafe { System.dealloc(pointer, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: Counting = Counting;

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use skep_model::{
        Change, NetworkId, ServiceId, Task, TaskId, TaskNetwork, TaskState, TaskStatus, Timestamp,
        Transaction,
    };
    use skep_store::Store;

    use super::IN_USE;

    /// The most that a pending task may take, in bytes.
    const TASK_BYTES_MAX: usize = 750;
    const TASKS: u32 = 20_000;

    /// A task with one network, as the allocator leaves it.
    fn pending(number: u32) -> Task {
        Task {
            status: TaskStatus {
                state: TaskState::Pending,
                at: Timestamp::from_nanos(1),
                message: skep_model::TaskMessage::Pending,
                ..TaskStatus::default()
            },
            networks: [TaskNetwork { network: NetworkId::new(1), address: number.into() }].into(),
            ..Task::new(
                TaskId::new(u128::from(number).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)),
                ServiceId::new(u128::from(number % 50) << 64),
                7,
                number / 50 + 1,
            )
        }
    }

    #[test]
    fn a_pending_task_costs_less_than_750_bytes() {
        let store = Store::default();
        let before = IN_USE.load(Ordering::Relaxed);
        for (index, first) in (1..).zip((0..TASKS).step_by(1_000)) {
            let changes =
                (first..first + 1_000).map(|number| Change::Create(pending(number).into())).collect();
            store.apply(index, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        }
        let each = (IN_USE.load(Ordering::Relaxed) - before) / TASKS as usize;
        assert!(each < TASK_BYTES_MAX, "a pending task costs {each} bytes");
        // Use the store here, so that it is not freed before the measurement.
        assert_eq!(store.view().tasks().count(), TASKS as usize);
    }
}
