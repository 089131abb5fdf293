//! The secrets and configs that this node holds in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use parking_lot::Mutex;
use skep_keeper::config::Bind;
use skep_model::{AssignedContent, ContainerSpec, ContentKey, TaskTemplate};

use super::file::ContentFile;
use super::fill::{ContentError, fill};
use super::tmpfs;
use crate::error::EngineError;

/// The secrets and configs that managers sent to this node. They are never on disk; after a restart they come
/// again with the next session.
#[derive(Debug)]
pub(crate) struct Contents {
    received: Mutex<BTreeMap<ContentKey, AssignedContent>>,
    /// Directory in which each container's tmpfs is mounted.
    root: PathBuf,
}

impl Contents {
    pub(crate) fn new(root: PathBuf) -> Self {
        Self { received: Mutex::default(), root }
    }

    /// Adds new contents and forgets those in `gone`. If `complete`, the new ones replace everything.
    pub(crate) fn apply(&self, new: Vec<AssignedContent>, gone: &[ContentKey], complete: bool) {
        let mut received = self.received.lock();
        if complete {
            received.clear();
        }
        received.retain(|key, _| !gone.contains(key));
        received.extend(new.into_iter().map(|content| (content.key, content)));
    }

    /// The secret and config files of a container.
    ///
    /// # Errors
    /// When one has not arrived yet, or is a template that cannot be filled in.
    pub(crate) fn files(
        &self,
        spec: &ContainerSpec,
        template: &TaskTemplate<'_>,
    ) -> Result<Vec<ContentFile>, ContentError> {
        fill(&self.received.lock(), spec, template)
    }

    /// Writes a container's files to a tmpfs of its own, replacing earlier ones, and returns their mounts.
    pub(crate) fn write(&self, container: &str, files: &[ContentFile]) -> Result<Vec<Bind>, EngineError> {
        let dir = self.root.join(container);
        tmpfs::remove(&dir)?;
        if files.is_empty() { Ok(Vec::new()) } else { tmpfs::write(&dir, files) }
    }

    /// Removes a container's files.
    pub(crate) fn remove(&self, container: &str) -> Result<(), EngineError> {
        tmpfs::remove(&self.root.join(container))
    }

    /// Removes the files of containers that no longer exist, as far as possible.
    pub(crate) fn sweep(&self, there: &BTreeSet<String>) {
        let Ok(entries) = std::fs::read_dir(&self.root) else { return };
        let gone = entries.flatten().filter(|entry| !there.contains(&*entry.file_name().to_string_lossy()));
        for error in gone.filter_map(|entry| tmpfs::remove(&entry.path()).err()) {
            tracing::warn!(%error, "cannot remove the secrets of a container that is gone");
        }
    }
}
