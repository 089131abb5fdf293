//! Parses and formats sizes, durations and numbers of CPUs.
//!
//! There are several styles, because output must match that of Docker's command, of a stack file, or of a sentence.

mod format_duration;
mod format_size;
mod human_duration;
mod parse_duration;
mod parse_size;

pub use format_duration::{compact_duration, go_duration, single_unit_duration};
pub use format_size::{binary_size, decimal_size, exact_size, memory_size, progress_size};
pub use human_duration::{human_duration, precise_duration};
pub use parse_duration::{parse_age, parse_duration};
pub use parse_size::{parse_bytes, parse_cpus, parse_mount_bytes, parse_whole_bytes};
