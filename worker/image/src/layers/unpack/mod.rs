//! Unpacks layers in a separate process, because archives come from outside and may be malicious.
//!
//! The process is this program, started again as `unpack --root DIRECTORY --outline FILE`, or with `--files` instead
//! of an outline for an archive that is no layer. It has no network, sees only the layer's files (by chroot), has only the capabilities that unpacking needs, and ends with the
//! daemon. It reads the layer from stdin and writes the result to stdout.

mod confined;
mod process;
mod refused;

use std::path::PathBuf;

pub use confined::unpack_main;
pub(crate) use process::{unpack, unpack_files};
use refused::UnpackFailure;

/// The first argument that starts the unpacking process.
pub const UNPACK_ARGUMENT: &str = "unpack";
const OUTLINE_ARGUMENT: &str = "--outline";
const FILES_ARGUMENT: &str = "--files";

/// The program that unpacks layers, started as `BINARY unpack`. Without one, layers are unpacked in this
/// process.
pub(crate) type Binary = Option<PathBuf>;
