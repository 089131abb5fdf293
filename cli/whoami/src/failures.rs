//! Failures on request: crashes and running out of memory.

use std::thread;
use std::time::Duration;

use crate::response::Answer;

/// Size of one allocation, in bytes.
const PIECE_BYTES: usize = 4 << 20;

/// Ends the process at once, with the given exit code or 1.
pub(crate) fn crash(code: Option<&str>) -> Answer {
    end(code.and_then(|text| text.parse().ok()).unwrap_or(1))
}

#[expect(clippy::exit, reason = "to end is what is asked for, and nothing is to be cleaned up")]
pub(crate) fn end(code: i32) -> ! {
    std::process::exit(code)
}

/// Allocates memory until the kernel kills the process.
pub(crate) fn take_memory() -> Answer {
    let mut taken = Vec::new();
    loop {
        // Non-zero bytes, because the kernel only provides memory that is written to.
        taken.push(vec![1_u8; PIECE_BYTES]);
        thread::sleep(Duration::from_millis(1));
    }
}
