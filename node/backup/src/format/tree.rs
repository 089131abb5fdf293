//! A tree is the blob that lists a directory, sorted by name. It is written and read node by node, because parsed
//! nodes take several times the memory.

use std::ffi::CString;

use super::{Id, Node};
use crate::{Error, Result};

/// The most that the trees from the top down to any directory may take together: about 900,000 entries.
pub(crate) const TREES_MAX: usize = 256 << 20;

const START: &[u8] = br#"{"nodes":["#;

pub(crate) struct TreeWriter(Vec<u8>);

impl TreeWriter {
    pub(crate) fn new() -> Self {
        Self(START.to_vec())
    }

    pub(crate) fn add(&mut self, node: &Node) -> Result<()> {
        if self.0.len() > START.len() {
            self.0.push(b',');
        }
        serde_json::to_writer(&mut self.0, node).map_err(Error::other)
    }

    pub(crate) fn finish(mut self) -> Vec<u8> {
        self.0.extend_from_slice(b"]}\n");
        self.0
    }
}

pub(crate) struct TreeReader {
    id: Id,
    bytes: Vec<u8>,
    at: usize,
    last_name: CString,
}

impl TreeReader {
    pub(crate) fn new(id: Id, bytes: Vec<u8>) -> Self {
        Self { id, bytes, at: 0, last_name: CString::default() }
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// The next node. Its name is a plain one, and greater than the last.
    pub(crate) fn next(&mut self) -> Result<Option<Node>> {
        let is_first = self.at == 0;
        if is_first && !["{", "\"nodes\"", ":"].iter().all(|token| self.skip(token)) {
            return Err(self.damaged());
        }
        if is_first && self.starts_with("null") {
            self.at = 0;
            return Ok(None);
        }
        let is_open = !is_first || self.skip("[");
        if is_open && self.starts_with("]") {
            return Ok(None);
        }
        if !(is_open && (is_first || self.skip(","))) {
            return Err(self.damaged());
        }
        let mut nodes = serde_json::Deserializer::from_slice(&self.bytes[self.at..]).into_iter::<Node>();
        let node = nodes.next().and_then(Result::ok).filter(|node| node.name > self.last_name);
        let node = node.ok_or_else(|| self.damaged())?;
        self.at += nodes.byte_offset();
        self.last_name.clone_from(&node.name);
        Ok(Some(node))
    }

    fn starts_with(&mut self, token: &str) -> bool {
        self.at = self.bytes.len() - self.bytes[self.at..].trim_ascii_start().len();
        self.bytes[self.at..].starts_with(token.as_bytes())
    }

    fn skip(&mut self, token: &str) -> bool {
        let is_there = self.starts_with(token);
        self.at += if is_there { token.len() } else { 0 };
        is_there
    }

    fn damaged(&self) -> Error {
        Error::Damaged(format!("the directory listing {} is not valid", self.id.short()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(json: &str) -> Option<usize> {
        let mut tree = TreeReader::new(Id::of(b""), json.into());
        std::iter::from_fn(|| tree.next().transpose()).try_fold(0, |count, node| node.ok().map(|_| count + 1))
    }

    #[test]
    fn only_sorted_plain_names_are_read() {
        assert_eq!(count(r#"{"nodes":null}"#), Some(0));
        assert_eq!(count(r#"{"nodes":[]}"#), Some(0));
        let whole = r#" { "nodes": [ {"name":"a"} , {"name":"b","type":"socket","new":1} ]"#;
        assert_eq!(count(whole), Some(2));
        assert!((0..whole.len()).all(|end| count(&whole[..end]).is_none()));
        for name in ["", ".", "..", "a/b", "/", r"\\x2e\\x2e", r"a\\x2fb", r"a\\x00"] {
            assert_eq!(count(&format!(r#"{{"nodes":[{{"name":"{name}"}}]}}"#)), None, "{name}");
        }
        assert_eq!(count(r#"{"nodes":[{}]}"#), None);
        assert_eq!(count(r#"{"nodes":[{"name":"a"},{"name":"a"}]}"#), None);
        assert_eq!(count(r#"{"nodes":[{"name":"b"},{"name":"a"}]}"#), None);
    }
}
