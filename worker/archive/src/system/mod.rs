//! The system calls that differ between Linux and macOS.
//!
//! A handle is a descriptor that stands for a file of any type, without reading it: on Linux, one of `O_PATH`.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "macos")]
mod macos;

#[cfg(target_os = "linux")]
use linux as native;
#[cfg(target_os = "macos")]
use macos as native;
pub use native::reopen;
pub(crate) use native::{
    file_system, is_mount_point, make_node, open_handle, path_of, read_link, resolve, resolve_without_links,
    set_node_mode, start_writeback,
};
