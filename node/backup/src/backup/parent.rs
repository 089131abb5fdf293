//! A directory as the last backup saw it. Damage there only means that its files are read again.

use std::ffi::CStr;

use crate::Result;
use crate::error::unless_damaged;
use crate::format::{Id, Node, TreeReader};
use crate::repository::Trees;

#[derive(Default)]
pub(super) struct Parent {
    tree: Option<TreeReader>,
    /// The first node that was not asked for yet.
    ahead: Option<Node>,
}

impl Parent {
    pub(super) fn read(trees: &mut Trees<'_>, id: Option<Id>) -> Result<Self> {
        let tree = id.map(|id| unless_damaged(trees.read(id))).transpose()?.flatten();
        let mut parent = Self { tree, ahead: None };
        parent.advance();
        Ok(parent)
    }

    /// Names must be asked for in their order.
    pub(super) fn take(&mut self, name: &CStr) -> Option<Node> {
        while self.ahead.as_ref()?.name.as_c_str() < name {
            self.advance();
        }
        if self.ahead.as_ref()?.name.as_c_str() == name { self.advance() } else { None }
    }

    fn advance(&mut self) -> Option<Node> {
        let next = self.tree.as_mut().and_then(|tree| tree.next().ok().flatten());
        if next.is_none() {
            self.tree = None;
        }
        std::mem::replace(&mut self.ahead, next)
    }
}
