//! Reads and makes text: encodings, glob patterns, templates and made-up names. Nothing here knows about
//! services or nodes.

mod colours;
mod encoding;
mod free_name;
mod pattern;
pub mod template;

pub use colours::without_colours;
pub use encoding::{NotText, decode};
pub use free_name::free_name;
pub use pattern::{Pattern, PatternError, clean_path};
