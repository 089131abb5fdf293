//! What the fuzz targets in `bin/` share. CONTRIBUTING.md says how to run them.

mod target;

#[cfg(feature = "libfuzzer")]
pub use libfuzzer_sys::fuzz_target;
pub use target::{Input, replay};
