//! A directory for the temporary files of one build.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::runtime::{Handle, RuntimeFlavor};

use crate::BuildError;

/// A directory that is removed with the value.
pub(crate) struct Scratch {
    dir: PathBuf,
    count: AtomicUsize,
}

impl Scratch {
    /// Makes a new directory in this one.
    pub(crate) fn new(above: &Path) -> Result<Self, BuildError> {
        let mut number = 0_u64;
        loop {
            let dir = above.join(format!("build-{}-{number}", std::process::id()));
            match fs::create_dir(&dir) {
                Ok(()) => return Ok(Self { dir, count: AtomicUsize::new(0) }),
                Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                Err(error) => return Err(BuildError::file("make", &dir)(error)),
            }
        }
    }

    /// A path in the directory that nothing else uses.
    pub(crate) fn path(&self) -> PathBuf {
        self.dir.join(self.count.fetch_add(1, Ordering::Relaxed).to_string())
    }

    /// A name that nothing else uses on this machine now.
    pub(crate) fn unique(&self) -> String {
        let build = self.dir.file_name().unwrap_or_default().to_string_lossy();
        format!("{build}-{}", self.count.fetch_add(1, Ordering::Relaxed))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // What can't be removed is only in the way.
        let remove = || drop(skep_files::remove(&self.dir));
        // Commands may have left many files, so the runtime's other tasks move to another thread meanwhile.
        match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
            Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(remove),
            _ => remove(),
        }
    }
}
