//! Brings many changes to the disk with few syncs.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::path::Path;

use crate::Result;
use crate::error::ActionContext;

/// Up to this many files are synced one by one. A sync of the whole file system is one call for any number, but it also
/// waits for what other programs have written.
pub(super) const SINGLY_MAX: usize = 96;

/// The files and directories that were changed.
#[derive(Debug, Default)]
pub(crate) struct Flush {
    files: Vec<OwnedFd>,
    everything: bool,
}

impl Flush {
    pub(crate) fn add(&mut self, file: impl Into<OwnedFd>) {
        match self.everything || self.files.len() == SINGLY_MAX {
            true => self.add_everything(),
            false => self.files.push(file.into()),
        }
    }

    /// For what cannot be opened, such as a symbolic link.
    pub(crate) fn add_everything(&mut self) {
        self.everything = true;
        self.files.clear();
    }

    pub(crate) fn add_path(&mut self, path: &Path) -> Result<()> {
        if !self.everything {
            self.add(File::open(path).doing(|| format!("open {}", path.display()))?);
        }
        Ok(())
    }

    /// Syncs them. `directory` is on their file system.
    pub(crate) fn finish(self, directory: &Path) -> Result<()> {
        let what = || format!("sync the files in {}", directory.display());
        if self.everything {
            return skep_files::sync_file_system(directory).doing(what);
        }
        self.files.iter().try_for_each(rustix::fs::fsync).doing(what)
    }
}
