//! Options for expanding a file.

use crate::caller::Caller;
use crate::yaml::{Node, NodeKind};

/// How to expand a file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadOptions<'a> {
    pub(crate) caller: Caller<'a>,
    /// Whether variables are kept. Values that contain one are then left unchanged.
    pub(crate) variables_stay: bool,
}

impl LoadOptions<'_> {
    /// Whether a text contains variables and so cannot be expanded yet.
    pub(crate) fn is_open(&self, text: &str) -> bool {
        self.variables_stay && text.contains('$')
    }

    /// Makes a value absolute if it is a path.
    pub(super) fn make_absolute(&self, node: Option<&mut Node>) {
        if let Some(Node { kind: NodeKind::Scalar(path), .. }) = node
            && !path.is_null()
            && !self.is_open(&path.text)
        {
            path.text = self.caller.absolute(&path.text);
        }
    }

    /// Escapes a text from outside the file, if variables are kept.
    pub(crate) fn literal(&self, text: &str) -> String {
        if self.variables_stay { text.replace('$', "$$") } else { text.to_owned() }
    }
}
