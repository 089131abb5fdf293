//! Tries every sequence of an incident's commands on the planners alone, and compares the result with the manual.
//!
//! ```text
//! project.rs   the stack's file in each version, and the commands
//! swarm.rs     the control API and the planners, with one node that does at once what it is told
//! model.rs     what docs/releases.md promises; it shares no code with the planners
//! search.rs    goes through the sequences
//! ```

mod model;
mod project;
mod search;
mod swarm;
