//! A whole target, above its repositories.

use std::collections::VecDeque;

use crate::format::{Id, random};
use crate::keys::is_our_key_file;
use crate::storage::{Children, TEMPORARY, is_plain, join};
use crate::{
    BucketSigner, DirectoryStorage, Error, Progress, ReadRange, Result, S3Storage, Storage, TargetKey,
};

/// No repository is looked for below this depth.
const DEPTH_MAX: usize = 8;
/// A place without a marker may be full of other things, so the search for our repositories ends after so many directories.
const GLANCE_DIRECTORIES: usize = 100;

pub(super) enum TargetRoot {
    Bucket(S3Storage, Box<BucketSigner>),
    Directory(DirectoryStorage),
}

impl TargetRoot {
    pub(super) fn storage(&self) -> &dyn Storage {
        match self {
            Self::Bucket(storage, _) => storage,
            Self::Directory(storage) => storage,
        }
    }

    pub(super) fn children(&self, directory: &str) -> Result<Children> {
        match self {
            Self::Bucket(storage, signer) => storage.children(signer, directory),
            Self::Directory(storage) => storage.children(directory),
        }
    }

    /// Writes, reads, lists and deletes a file. Its path is like that of a lock, the only kind that must be deletable.
    pub(super) fn probe(&self) -> Result<()> {
        let (storage, progress) = (self.storage(), &Progress::default());
        let content: [u8; 32] = random();
        let path = format!("{TEMPORARY}/locks/probe-{}", Id(content));
        let is_listed = || Ok(storage.list(TEMPORARY, progress)?.iter().any(|file| file.path == path));
        storage.put(&path, content.to_vec().into(), progress)?;
        let read = storage.get(&path, ReadRange::Range { offset: 8, length: 16 }, progress);
        let is_stored = read.and_then(|bytes| Ok(bytes == content[8..24] && is_listed()?));
        let deleted = storage.delete(&path, progress);
        if !is_stored? {
            return Err(Error::Damaged("it does not keep what is written to it".into()));
        }
        deleted?;
        if is_listed()? { Err(Error::Refused(format!("delete {path}: it is still there"))) } else { Ok(()) }
    }

    /// The paths of the repositories in the first so many directories, from the top down.
    pub(super) fn repositories(&self, directories: usize) -> Result<Vec<String>> {
        let (mut found, mut waiting) = (Vec::new(), VecDeque::from([String::new()]));
        for _ in 0..directories {
            let Some(directory) = waiting.pop_front() else { break };
            let children = self.children(&directory)?;
            if !directory.is_empty() && self.is_repository(&directory, &children)? {
                found.push(directory);
            } else {
                let is_next = |path: &String| {
                    path.len() > directory.len() && is_plain(path) && path.split('/').count() <= DEPTH_MAX
                };
                waiting.extend(children.directories.into_iter().filter(is_next));
            }
        }
        found.sort();
        Ok(found)
    }

    /// For a target without a marker: if it has repositories of ours, the key must fit one of them.
    pub(super) fn check_by_repositories(&self, key: Option<&TargetKey>) -> Result<()> {
        let mut is_used = false;
        for path in self.repositories(GLANCE_DIRECTORIES)? {
            let expected = key.map(|key| key.repository(&path));
            for file in self.key_files(&path)? {
                let bytes = self.storage().get(
                    &file,
                    ReadRange::Whole { max_bytes: 64 << 10 },
                    &Progress::default(),
                )?;
                if expected.as_ref().is_some_and(|expected| expected.file() == bytes) {
                    return Ok(());
                }
                is_used |= is_our_key_file(&bytes);
            }
        }
        match key {
            None if is_used => Err(Error::KeyNeeded),
            Some(_) if is_used => Err(Error::WrongKey),
            _ => Ok(()),
        }
    }

    /// Names of directories do not tell, since a volume may be called `keys`.
    fn is_repository(&self, directory: &str, children: &Children) -> Result<bool> {
        let config = join(directory, "config");
        Ok(children.files.iter().any(|file| file.path == config)
            || (children.directories.contains(&join(directory, "keys"))
                && !self.key_files(directory)?.is_empty()))
    }

    fn key_files(&self, repository: &str) -> Result<Vec<String>> {
        let paths = self.children(&join(repository, "keys"))?.files.into_iter().map(|file| file.path);
        Ok(paths.filter(|path| path.rsplit('/').next().and_then(Id::parse).is_some()).collect())
    }
}
