//! A YAML tree in which every key and value knows its position in the file.

mod build;
mod merge;
mod node;
mod write;

pub(crate) use build::{join, parse, parse_within};
pub(crate) use node::{Entry, Kind, Node, Scalar};
pub(crate) use write::write;
