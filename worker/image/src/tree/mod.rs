//! Copies files out of and into a directory as archives, while others may change it.
//!
//! The directory counts as `/`: the kernel resolves every path inside it, so no link leads outside. Files are opened only
//! after it is known that they are regular ones, and are never held in memory.

mod compare;
mod found;
mod pack;
mod unpack;

pub use compare::{Difference, compare};
pub use found::{FoundFile, find};
pub use pack::{check_packable, pack, pack_directory};
pub use unpack::unpack;
