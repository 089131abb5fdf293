//! A map from host names and wildcards.

use std::collections::HashMap;

pub(super) struct Names<T> {
    exact: HashMap<Box<str>, T>,
    /// By what follows `*.`.
    wildcards: HashMap<Box<str>, T>,
}

impl<T> Default for Names<T> {
    fn default() -> Self {
        Self { exact: HashMap::new(), wildcards: HashMap::new() }
    }
}

impl<T> Names<T> {
    pub(super) fn entry(&mut self, name: &str, new: impl FnOnce() -> T) -> &mut T {
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        match name.strip_prefix("*.") {
            Some(parent) => self.wildcards.entry(parent.into()).or_insert_with(new),
            None => self.exact.entry(name.into()).or_insert_with(new),
        }
    }

    pub(super) fn exactly(&self, name: &str) -> Option<&T> {
        self.exact.get(name)
    }

    /// Asks `choose` about the exact entry, then about the wildcard. The name must be in lower case.
    pub(super) fn find<'a, U>(&'a self, name: &str, choose: impl Fn(&'a T) -> Option<U>) -> Option<U> {
        self.exact.get(name).and_then(&choose).or_else(|| {
            let (_, parent) = name.split_once('.').filter(|(label, _)| !label.is_empty())?;
            choose(self.wildcards.get(parent)?)
        })
    }
}
