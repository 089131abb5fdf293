//! Expands all short forms: lists of `NAME=value` become mappings, `8080:80` becomes a port with its parts,
//! and relative paths become absolute. Then files can be merged key by key, and conversion only has to read one form.
//!
//! Values that have neither form are left unchanged; conversion reports what is wrong with them.
//!
//! ```text
//! file.rs       a whole file
//! variables.rs  `environment` and `env_file`
//! port.rs       an item of `ports`
//! mount.rs      an item of `volumes`
//! lists.rs      lists and mappings that can be written in several ways
//! options.rs    options for expanding a file
//! ```

mod file;
mod lists;
mod mount;
mod options;
mod port;
mod variables;

pub(crate) use file::expand_short_forms;
pub(crate) use options::LoadOptions;
pub(crate) use variables::inherited;
