//! Converts stack files to a stack's spec.
//!
//! `yaml` parses a text into a tree in which every key and value knows its file, line and column.
//! `interpolate` replaces variables. `keys` knows every key and what Skep does with it. `long_form` expands
//! short forms. `overlay` merges several files. `convert` makes the spec.
//!
//! `import` goes the other way, from the services of a running swarm to stack files.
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
mod overlay;
mod problem;
mod reader;
#[cfg(test)]
mod tests;
mod words;
mod yaml;

pub use caller::{Caller, Source};
pub use convert::StackBuild;
pub use dotenv::read_variables;
pub use import::{StackFile, SwarmObjects, stack_files};
pub use load::{Loaded, builds, config, declared_name, declared_services, load, normalise_project};
pub use look_alike::variable_warnings;
pub use problem::Problem;
pub use words::{Mode, parse_bytes, parse_cpus, parse_duration, parse_mode, parse_ports, split_command};
