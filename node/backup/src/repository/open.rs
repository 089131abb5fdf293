//! Opens and creates repositories.

use std::fmt;
use std::sync::Arc;

use super::{Files, Folder};
use crate::format::{Cipher, Config, Id};
use crate::{Error, Progress, ReadRange, RepositoryKey, Result, Storage};

const CONFIG: &str = "config";

/// The backups of one volume.
#[derive(Clone)]
pub struct Repository {
    storage: Arc<dyn Storage>,
    key: RepositoryKey,
    cipher: Arc<Cipher>,
}

impl Repository {
    /// # Errors
    /// [`Error::NoRepository`] if there is none; [`Error::WrongKey`]; others if it cannot be read.
    pub fn open(storage: Arc<dyn Storage>, key: &RepositoryKey) -> Result<Self> {
        let repository = Self::new(storage, key);
        repository.check_config().map(|()| repository)
    }

    /// # Errors
    /// As [`Self::open`]. A repository that has lost its config is [`Error::Damaged`], and is left alone.
    pub fn open_or_create(storage: Arc<dyn Storage>, key: &RepositoryKey) -> Result<Self> {
        let (repository, progress) = (Self::new(storage, key), Progress::default());
        let files = repository.files(&progress);
        let is_new = match repository.check_config() {
            Err(Error::NoRepository) => true,
            // Another node may have created it, and stored data, between two of our reads.
            Err(Error::Damaged(_)) => repository.check_config().map(|()| false)?,
            other => other.map(|()| false)?,
        };
        // Only restic needs the key file, so its loss would not be noticed until then.
        if !repository.has_key_file(files)? {
            files.write(&repository.key_path(), key.file().to_vec().into())?;
        }
        if is_new {
            let config =
                serde_json::to_vec(&Config::new(Id(files.cipher.derive(b"id")))).map_err(Error::other)?;
            files.write(CONFIG, files.cipher.seal_repeatably(&config).into())?;
        }
        Ok(repository)
    }

    pub(crate) fn files<'a>(&'a self, progress: &'a Progress) -> Files<'a> {
        Files { storage: &*self.storage, cipher: &self.cipher, progress }
    }

    pub(super) fn key_path(&self) -> String {
        Folder::Keys.path(self.key.file_id())
    }

    pub(super) fn has_key_file(&self, files: Files<'_>) -> Result<bool> {
        files.holds(&self.key_path(), self.key.file())
    }

    fn new(storage: Arc<dyn Storage>, key: &RepositoryKey) -> Self {
        Self { storage, key: key.clone(), cipher: Arc::new(key.cipher()) }
    }

    pub(super) fn check_config(&self) -> Result<()> {
        let progress = Progress::default();
        let files = self.files(&progress);
        let sealed = match self.storage.get(CONFIG, ReadRange::Whole { max_bytes: 64 << 10 }, &progress) {
            Err(Error::Missing(_)) => return Err(self.why_no_config(files)?),
            other => other?,
        };
        match self.cipher.open(&sealed).and_then(|plain| serde_json::from_slice(&plain).ok()) {
            Some(Config { version: Config::VERSION, .. }) => Ok(()),
            Some(Config { version, .. }) => {
                Err(Error::Invalid(format!("the repository has version {version} of restic's format, not 2")))
            }
            None if self.has_key_file(files)? => {
                Err(Error::Damaged(format!("{CONFIG} is not as it was written")))
            }
            None => Err(Error::WrongKey),
        }
    }

    fn why_no_config(&self, files: Files<'_>) -> Result<Error> {
        for folder in [Folder::Snapshots, Folder::Index, Folder::Data] {
            if !files.ids(folder)?.is_empty() {
                return Ok(Error::Damaged(format!(
                    "the repository has data, but its file {CONFIG} is missing"
                )));
            }
        }
        // A key file alone is left by an interrupted creation.
        let is_foreign = files.ids(Folder::Keys)?.iter().any(|id| *id != self.key.file_id());
        Ok(if is_foreign { Error::WrongKey } else { Error::NoRepository })
    }
}

impl fmt::Debug for Repository {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Repository").finish_non_exhaustive()
    }
}
