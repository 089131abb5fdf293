//! Decompresses streams. The format is recognized by the first bytes, as Docker does. All decoders are Rust alone.

mod open;
mod zstd;

pub use open::{is_compressed, open};
// flate2's backend uses vector instructions only with the feature `std`, which this dependency turns on.
use zlib_rs as _;

const BUFFER_BYTES: usize = 64 * 1024;
