//! Completion of commands, flags and names in shells.
//!
//! ```text
//! script.rs    `skep completion SHELL`: the script that a shell loads
//! complete.rs  `skep complete`: what the script calls whenever Tab is pressed
//! places.rs    which arguments name which objects
//! names.rs     asks the daemon for those names
//! quote.rs     keeps names and paths from becoming commands
//! ```

pub(crate) mod complete;
mod names;
mod places;
mod quote;
pub(crate) mod script;
