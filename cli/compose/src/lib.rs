//! Converts stack files to a stack's spec.
//!
//! `yaml` parses a text into a tree in which every key and value knows its file, line and column.
//! `interpolate` replaces variables. `keys` knows every key and what Skep does with it. `long_form` expands
//! short forms. `merge` makes one tree of several files, and `resolve` reads what that tree refers to. `convert`
//! makes the spec.
//!
//! `render` goes the other way, from a service's spec to keys and values. With it, `import` writes stack files for the
//! services of a running swarm.
//!
//! Keys without an effect are warnings, mistakes are errors, and all of them are reported at once. The crate
//! does no I/O: files and variables come from functions of the caller.

mod caller;
mod convert;
mod dotenv;
mod import;
mod interpolate;
mod keys;
mod load;
mod long_form;
mod look_alike;
mod merge;
mod problem;
mod reader;
mod render;
mod resolve;
#[cfg(test)]
mod tests;
mod words;
mod yaml;

pub use caller::{Caller, Dialect, Source};
pub use convert::{StackBuild, retain_builds};
pub use dotenv::{VariableFile, read_variables};
pub use import::{StackFile, SwarmObjects, TraefikOptions, is_traefik_file, stack_files};
pub use keys::nearest;
pub use load::{Loaded, Outline, builds, config, declared_name, load, normalise_project, outline};
pub use problem::Problem;
pub use render::{ComposeKey, ComposeValue, JsonFields, render};
pub use resolve::HostPath;
pub use words::{Mode, parse_mode, parse_ports, split_command};
