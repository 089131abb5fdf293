//! Copies files out of and into a directory as tar archives, while others may change it. It also unpacks the layers of
//! images, in the form that overlayfs needs.
//!
//! The directory counts as `/`: the kernel resolves every path inside it, so no link leads outside. Files are opened only
//! after it is known that they are regular ones, and are never held in memory. Extended attributes are kept for files and
//! directories. Those of links and devices are dropped, because the kernel can set them only by path.
//!
//! `skep cp` uses this on macOS too, with the limits that `system/macos.rs` names. All calls block.

#![expect(clippy::disallowed_types, reason = "never simulated")]

mod error;
mod extractor;
mod found;
mod options;
mod pack;
mod project_file;
mod reader;
mod root;
mod system;
mod unpack;

pub use error::UnpackError;
pub use extractor::{Extractor, has_file};
pub use found::{FoundFile, find};
pub use options::{Owners, UnpackOptions};
pub use pack::{check_packable, pack, pack_directory, pax_time};
pub use project_file::ProjectArchive;
pub use reader::{EntryKind, TarEntry, TarReader};
pub use root::{Root, open_file};
pub use system::reopen;
pub use unpack::unpack;
