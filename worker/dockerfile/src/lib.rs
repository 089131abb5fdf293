//! Reads Dockerfiles and `.dockerignore` files. Does no I/O.
//!
//! [`parse`] turns a whole Dockerfile into stages with typed instructions. Texts that may hold variables are
//! kept as written, because values are known only while building: the docs of each [`Kind`] say which texts to
//! give to [`expand`], [`expand_words`] or [`expand_document`].

mod arguments;
mod directives;
mod documents;
mod expand;
mod flags;
mod health;
mod ignore;
mod input;
mod json;
mod lines;
mod mount;
mod pairs;
mod parse;
mod problem;
mod read;
mod run;
mod span;
mod stages;
mod substitution;
mod suggest;
mod transfer;
mod tree;
mod work;

#[cfg(test)]
mod tests;

use skep_model::limits;

pub use arguments::{PLATFORM_ARGS, PROXY_ARGS, is_predefined};
pub use expand::{ExpandError, expand, expand_document, expand_words};
pub use ignore::Ignore;
pub use mount::{Access, Mount, MountFlag, MountKind, Sharing};
pub use parse::{parse, parse_instruction};
pub use problem::{Position, Problem};
pub use skep_model::Pattern;
pub use tree::{
    Add, Argument, Check, Command, Copy, Dockerfile, Healthcheck, InlineFile, Instruction, Kind, Network,
    Run, Security, Stage,
};

/// The most bytes of a Dockerfile or a `.dockerignore` file.
pub const MAX_FILE: usize = limits::DOCKERFILE_BYTES_MAX;
/// The most instructions of a Dockerfile.
pub const MAX_INSTRUCTIONS: usize = limits::DOCKERFILE_INSTRUCTIONS_MAX;
/// The most flags of one instruction.
pub const MAX_FLAGS: usize = limits::DOCKERFILE_FLAGS_MAX;
/// The most bytes that a text may have after its variables were expanded.
pub const MAX_EXPANDED: usize = limits::DOCKERFILE_VALUE_BYTES_MAX;
/// The most characters of a pattern for paths or in a variable's `${name#pattern}`.
pub const MAX_PATTERN: usize = limits::DOCKERFILE_PATTERN_CHARACTERS_MAX;
/// How many `${...}` may stand inside each other.
pub const MAX_NESTING: usize = limits::DOCKERFILE_VARIABLE_DEPTH_MAX;
/// The most problems that one call reports.
pub const MAX_PROBLEMS: usize = 100;
/// The directory of the container in which a [`Run::script`] must appear.
pub const SCRIPT_DIRECTORY: &str = "/dev/pipes";
