//! The ways in which finished images enter the store.
//!
//! ```text
//! receive.rs           from registries and other nodes
//! load.rs              from archives of `docker save` and OCI tools
//! archive/             reads those
//! import.rs            from the archive of a root file system
//! new_layers.rs        brings in the layers for all these
//! builtin.rs           `skep/whoami`, from the running program
//! loaded_libraries.rs  the shared libraries that it needs
//! ```

pub(crate) mod archive;
pub mod builtin;
pub(crate) mod import;
pub(crate) mod load;
pub(crate) mod loaded_libraries;
pub(crate) mod new_layers;
pub(crate) mod receive;
