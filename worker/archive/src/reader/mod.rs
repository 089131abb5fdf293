//! Reads tar archives entry by entry.
//!
//! The headers are parsed by the `tar` crate, but its iteration over entries is not used: it cuts PAX values
//! at line breaks, which binary values such as `security.capability` may contain, and it reads extended
//! headers of any size into memory.

mod entry;
mod pax;
mod sparse;
mod stream;

pub use entry::{EntryKind, TarEntry};
pub use stream::TarReader;
