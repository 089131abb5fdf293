//! Syncs the files in which sled keeps large pages. sled never syncs them, and its recovery silently skips a page
//! whose file is missing (sled 0.34.7, `pagecache/blob_io.rs` and `iterator.rs`).

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// sled's directory `blobs`. Its files are written once, and their names are not used again.
pub(crate) struct Blobs {
    dir: PathBuf,
    synced: BTreeSet<OsString>,
}

impl Blobs {
    pub(crate) fn new(database: &Path) -> Self {
        Self { dir: database.join("blobs"), synced: BTreeSet::new() }
    }

    /// The names of the files. Some may be incomplete until sled's next flush has returned.
    pub(crate) fn list(&self) -> io::Result<BTreeSet<OsString>> {
        fs::read_dir(&self.dir)?.map(|entry| Ok(entry?.file_name())).collect()
    }

    /// Syncs those of the listed files that are new, and their names.
    pub(crate) fn sync(&mut self, listed: BTreeSet<OsString>) -> io::Result<()> {
        for name in listed.difference(&self.synced) {
            match File::open(self.dir.join(name)) {
                // sled has deleted it meanwhile.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                file => file?.sync_data()?,
            }
        }
        if !listed.is_subset(&self.synced) {
            skep_files::sync_directory(&self.dir)?;
        }
        self.synced = listed;
        Ok(())
    }
}
