//! Contexts: daemons with names, so that one computer can operate several swarms.
//!
//! ```text
//! context.rs    one context
//! managers.rs   keeps its list of managers, and puts that to use
//! store.rs      the file with all contexts of a user
//! selection.rs  which daemon a command line is for
//! ```

mod context;
mod managers;
mod selection;
mod store;

pub use context::{Context, UserKey};
pub use selection::{ChosenBy, DaemonSelection};
pub use store::Contexts;

/// The name of the context that always exists: the daemon of `SKEP_HOST`, or of this host.
pub const DEFAULT: &str = "default";
/// The variable that names a daemon.
pub const HOST_VARIABLE: &str = "SKEP_HOST";
/// The variable that names a context.
pub const CONTEXT_VARIABLE: &str = "SKEP_CONTEXT";
