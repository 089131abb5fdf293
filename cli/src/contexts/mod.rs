//! Contexts: daemons with names, so that one computer can operate several swarms.
//!
//! ```text
//! context.rs   one context
//! store.rs     the file with all contexts of a user
//! choice.rs    which daemon a command line is for
//! ```

mod choice;
mod context;
mod store;

pub(crate) use choice::Choice;
pub(crate) use context::{Context, UserKey};
pub(crate) use store::Contexts;

/// The name of the context that always exists: the daemon of `SKEP_HOST`, or of this host.
pub(crate) const DEFAULT: &str = "default";
/// The variable that names a daemon.
pub(crate) const HOST_VARIABLE: &str = "SKEP_HOST";
/// The variable that names a context.
pub(crate) const CONTEXT_VARIABLE: &str = "SKEP_CONTEXT";
