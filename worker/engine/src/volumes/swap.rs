//! Puts restored or moved data in the place of a directory of the host, and keeps what was there.

use std::fs::{self, DirBuilder};
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_snapshot::{Mirror, Roots, Stop};

use super::disks::has_mounts;
use super::files::{delete, numbered, read_json, rename_synced, write_synced};
use crate::error::EngineError;

/// The file in a staging directory that says where its data is.
const NAME: &str = "swap.json";

/// Data that waits beside a directory of the host.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Swap {
    /// The directory as the volume names it.
    pub(super) device: String,
    /// The same without links.
    real: PathBuf,
    /// Its sibling, which contains `_data`.
    staged: PathBuf,
    /// Where its present content goes. It is chosen at the installation.
    pub(super) kept: String,
}

impl Swap {
    /// Creates an empty directory that can replace `device`, and notes it in a staging directory.
    pub(crate) fn stage(staging: &Path, device: &str) -> Result<PathBuf, EngineError> {
        let refused = |reason: &str| {
            EngineError::State(format!(
                "the directory {device} cannot be replaced: {reason}. To get a backup's files, restore it into another \
                 volume with --as"
            ))
        };
        let real = fs::canonicalize(device).unwrap_or_else(|_| Path::new(device).components().collect());
        if !real.is_absolute() || real.symlink_metadata().is_ok_and(|found| !found.is_dir()) {
            return Err(refused("it is not a directory"));
        }
        if has_mounts(&real) {
            return Err(refused("it is a mount point, or contains one"));
        }
        if staging.canonicalize().is_ok_and(|own| own.starts_with(&real)) {
            return Err(refused("it contains the node's data directory"));
        }
        let staged =
            real.with_file_name(format!(".skep{}", staging.file_name().unwrap_or_default().display()));
        let swap = Self { device: device.to_owned(), real, staged, kept: String::new() };
        write_synced(&staging.join(NAME), &swap)?;
        let created = (swap.real.parent().map_or(Ok(()), fs::create_dir_all))
            .and_then(|()| DirBuilder::new().mode(0o700).create(&swap.staged))
            .and_then(|()| fs::create_dir(swap.data()));
        created.map_err(|error| refused(&format!("nothing can be created beside it: {error}")))?;
        Ok(swap.data())
    }

    /// Stages for a tree that is to replace `device`. If no rename can take it there, it is copied. [`Self::take`] follows.
    pub(crate) fn stage_for(
        staging: &Path,
        device: &str,
        tree: &Path,
        stop: &Stop,
    ) -> Result<(), EngineError> {
        Self::discard(staging)?;
        let own = staging.join("_data");
        let create =
            || fs::create_dir_all(&own).map_err(EngineError::file(format!("create {}", own.display())));
        create()?;
        let data = Self::stage(staging, device)?;
        if fs::rename(&own, &data).is_ok() {
            return create();
        }
        Self::copy(tree, &data, stop)
    }

    /// Copies a tree in the place of `data`, an empty directory that is staged.
    pub(crate) fn copy(tree: &Path, data: &Path, stop: &Stop) -> Result<(), EngineError> {
        let beside = data.with_file_name("copy");
        let mut copy = Mirror::open(&beside)?;
        copy.capture(&Roots::from([("data".to_owned(), tree.to_owned())]), stop, || ())?;
        skep_files::sync_file_system(&beside)
            .map_err(EngineError::file(format!("sync {}", beside.display())))?;
        rename_synced(&copy.path("data"), data)?;
        delete(&beside)
    }

    /// Makes the tree the staged data, or deletes it if that is a copy. Returns false if nothing is staged.
    pub(crate) fn take(staging: &Path, tree: &Path) -> Result<bool, EngineError> {
        let Some(swap) = Self::planned(staging, "")? else { return Ok(false) };
        match fs::rename(tree, swap.data()) {
            Err(error) if error.kind() == ErrorKind::CrossesDevices => delete(tree)?,
            moved => {
                let synced = moved.and_then(|()| skep_files::sync_directory(&swap.staged));
                synced.map_err(EngineError::file(format!("move the data to {}", swap.staged.display())))?;
            }
        }
        Ok(true)
    }

    /// That of a staging directory, if it has one, with a free name for the present content.
    pub(super) fn planned(staging: &Path, suffix: &str) -> Result<Option<Self>, EngineError> {
        let path = staging.join(NAME);
        if !path.exists() {
            return Ok(None);
        }
        let swap: Self =
            read_json(&path).ok_or_else(|| EngineError::State(format!("cannot read {}", path.display())))?;
        let kept =
            numbered(&format!("{}{suffix}", swap.real.display()), |path| fs::symlink_metadata(path).is_err());
        Ok(Some(Self { kept, ..swap }))
    }

    /// Renames both directories and calls `record`. It can be repeated after a crash; a failure is undone.
    pub(super) fn apply(&self, record: impl FnOnce() -> Result<(), EngineError>) -> Result<(), EngineError> {
        let (data, kept) = (self.data(), Path::new(&self.kept));
        if data.exists() && self.real.exists() {
            rename_synced(&self.real, kept)?;
        }
        let placed = if self.real.exists() { Ok(()) } else { rename_synced(&data, &self.real) };
        if let Err(error) = placed.and_then(|()| record()) {
            // The first error says more than these would.
            let _ = fs::rename(&self.real, &data);
            let _ = fs::rename(kept, &self.real);
            return Err(error);
        }
        // It is empty, or gone already.
        let _ = fs::remove_dir(&self.staged);
        Ok(())
    }

    /// Removes the data that a staging directory has noted, if any.
    pub(super) fn discard(staging: &Path) -> Result<(), EngineError> {
        read_json::<Self>(&staging.join(NAME)).map_or(Ok(()), |swap| delete(&swap.staged))
    }

    fn data(&self) -> PathBuf {
        self.staged.join("_data")
    }
}
