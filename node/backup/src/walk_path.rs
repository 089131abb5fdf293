//! The path to the current directory of a walk, for messages.

use std::ffi::{CStr, CString};

/// A path may have any length, so only its end is shown.
const SHOWN: usize = 8;

#[derive(Default)]
pub(crate) struct WalkPath(Vec<CString>);

impl WalkPath {
    pub(crate) fn enter(&mut self, name: &CStr) {
        self.0.push(name.to_owned());
    }

    pub(crate) fn leave(&mut self) {
        self.0.pop();
    }

    /// The quoted path of an entry of the current directory.
    pub(crate) fn to(&self, name: &CStr) -> String {
        let hidden = self.0.len().saturating_sub(SHOWN);
        let start = (hidden > 0).then_some(c"...");
        let names = start.into_iter().chain(self.0[hidden..].iter().map(CString::as_c_str)).chain([name]);
        format!("{:?}", names.map(CStr::to_string_lossy).collect::<Vec<_>>().join("/"))
    }
}
