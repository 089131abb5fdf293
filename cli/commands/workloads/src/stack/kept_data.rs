//! Labels the services of `skep up`, so that their anonymous volumes and the project's directories count as data.

use std::path::Path;

use skep_model::{KEEP_DATA_LABEL, Mount, PROJECT_PATHS_LABEL, StackSpec};

use super::ComposeFile;

impl ComposeFile {
    /// Labels that the file sets itself stay.
    pub(crate) fn keep_data(&self, stack: &mut StackSpec) {
        let is_in_project = |mount: &&Mount| {
            self.base.parent().is_some()
                && mount.bind_source().is_some_and(|source| Path::new(source).starts_with(&self.base))
        };
        for spec in &mut stack.services {
            let mut targets: Vec<_> =
                spec.task.container.mounts.iter().filter(is_in_project).map(|it| it.target.clone()).collect();
            targets.sort();
            spec.labels.entry(KEEP_DATA_LABEL.into()).or_insert_with(|| "true".into());
            if !targets.is_empty() && !spec.mode.is_global() {
                spec.labels.entry(PROJECT_PATHS_LABEL.into()).or_insert_with(|| targets.join(":"));
            }
        }
    }
}
