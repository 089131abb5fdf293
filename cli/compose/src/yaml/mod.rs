//! A YAML tree in which every key and value knows its position in the file.

mod brackets;
mod build;
mod merge;
mod node;
mod tag;
mod write;

#[cfg(test)]
pub(crate) use build::parse;
pub(crate) use build::{documents, join};
pub(crate) use node::{MappingEntry, Node, NodeKind, Scalar};
pub(crate) use tag::Tag;
pub(crate) use write::write;
