//! A local copy of a group that is kept between runs.
//!
//! ```text
//! trees/<name>  the copies
//! listing       what they hold; missing while they are being changed
//! hashes/       the block hashes of large copies, which count only if the listing names them
//! pool/         see tree/pool.rs
//! ```
//!
//! Nothing here is synced. The listing is trusted only in the boot and mount in which it was written. Without it, the
//! copies themselves are listed, and every file is compared with its source.

mod copy;
mod hashes;
mod passes;

pub use passes::Mirror;
