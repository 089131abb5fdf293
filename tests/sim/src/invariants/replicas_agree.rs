//! Invariant: all managers apply the same changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_store::{Commit, View};

use crate::managers::Running;

/// The changes at each index, from the first manager that applied them.
#[derive(Debug, Default)]
pub(crate) struct Agreement {
    by_version: BTreeMap<u64, Arc<Commit>>,
}

impl Agreement {
    /// Checks that every manager applies the same changes at the same index, in each of its lives.
    pub(crate) fn check(&mut self, manager: &Running, commit: &Arc<Commit>) -> Result<(), String> {
        let first = self.by_version.entry(commit.version).or_insert_with(|| Arc::clone(commit));
        if first != commit {
            return Err(format!("{} applies something else at index {}", manager.site, commit.version));
        }
        Ok(())
    }
}

/// Checks that all managers have the same state. Only true after healing.
pub(crate) fn replicas_equal(managers: &[Running]) -> Result<(), String> {
    let views: Vec<_> = managers.iter().map(|manager| manager.core.control().view()).collect();
    let differ =
        |pair: &[View]| pair[0].version() != pair[1].version() || pair[0].objects().ne(pair[1].objects());
    if views.windows(2).any(differ) {
        let versions: Vec<_> = views.iter().map(View::version).collect();
        return Err(format!("replicas differ; their versions are {versions:?}"));
    }
    Ok(())
}
