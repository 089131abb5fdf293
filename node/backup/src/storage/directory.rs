//! Files in a directory, which may be on a file server.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use rustix::fs::{Advice, fadvise};

use super::{Children, ListedFile, ReadRange, Storage, check_path, join};
use crate::format::{Id, random};
use crate::{Error, Progress, Result};

/// The file at the top of every target.
pub(crate) const MARKER: &str = "skep-target.json";
/// Where files are until they are whole. Their names there start with that of the directory that they are meant for.
pub(crate) const TEMPORARY: &str = "tmp";

#[derive(Debug)]
pub struct DirectoryStorage {
    target: PathBuf,
    /// None for the top of the target, which is used before it has a marker.
    root: Option<String>,
}

impl DirectoryStorage {
    /// The files below `root` in a target. Every call fails while the target's marker is not there.
    pub fn new(target_dir: impl Into<PathBuf>, root: &str) -> Self {
        Self { target: target_dir.into(), root: Some(root.to_owned()) }
    }

    pub(crate) fn top(target_dir: &Path) -> Self {
        Self { target: target_dir.to_owned(), root: None }
    }

    pub(crate) fn create(&self) -> Result<()> {
        let mut missing: Vec<&Path> = self.target.ancestors().take_while(|path| !path.exists()).collect();
        missing.reverse();
        missing
            .into_iter()
            .try_for_each(make_directory)
            .map_err(|error| failure("create", &self.target, &error))
    }

    pub(crate) fn children(&self, directory: &str) -> Result<Children> {
        let path = self.base().join(directory);
        let mut children = Children::default();
        let mut read = || {
            for entry in fs::read_dir(&path)? {
                let entry = entry?;
                let Ok(name) = entry.file_name().into_string() else { continue };
                match entry.metadata() {
                    Ok(found) if found.is_dir() => children.directories.push(join(directory, &name)),
                    Ok(found) => children
                        .files
                        .push(ListedFile { path: join(directory, &name), size_bytes: found.len() }),
                    Err(error) => allow_absence(Err(error))?,
                }
            }
            Ok(())
        };
        allow_absence(read()).map_err(|error| failure("list", &path, &error))?;
        Ok(children)
    }

    fn base(&self) -> PathBuf {
        self.target.join(self.root.as_deref().unwrap_or_default())
    }

    /// Looks for the marker afterwards too: what was found on a bare mount point means nothing.
    fn guarded<T>(
        &self,
        path: &str,
        progress: &Progress,
        call: impl FnOnce(&Path) -> Result<T>,
    ) -> Result<T> {
        progress.check()?;
        self.root.as_deref().map_or(Ok(()), check_path)?;
        check_path(path)?;
        self.check_marker()?;
        let result = call(&self.base().join(path));
        self.check_marker().and(result)
    }

    fn check_marker(&self) -> Result<()> {
        match self.root.as_ref().map_or(Ok(true), |_| self.target.join(MARKER).try_exists()) {
            Ok(true) => Ok(()),
            Ok(false) => Err(Error::NoTarget(self.target.display().to_string())),
            Err(error) => Err(failure("read", &self.target, &error)),
        }
    }

    /// Creates the directories between the target and a file, but never the target itself.
    fn make_parents(&self, file: &Path) -> io::Result<()> {
        let is_missing = |path: &&Path| *path != self.target && !path.exists();
        let missing: Vec<&Path> = file.ancestors().skip(1).take_while(is_missing).collect();
        missing.into_iter().rev().try_for_each(make_directory)
    }

    fn write(&self, temporary: &Path, file: &Path, bytes: &[u8]) -> io::Result<()> {
        self.make_parents(temporary)?;
        self.make_parents(file)?;
        let mut output = OpenOptions::new().write(true).create_new(true).mode(0o600).open(temporary)?;
        output.write_all(bytes)?;
        output.sync_all()?;
        // Reading it back is to test the disk or the server, not the page cache.
        let _ = fadvise(&output, 0, None, Advice::DontNeed);
        fs::rename(temporary, file)?;
        sync_parent(file)
    }
}

impl Storage for DirectoryStorage {
    fn get(&self, path: &str, part: ReadRange, progress: &Progress) -> Result<Vec<u8>> {
        let bytes = self.guarded(path, progress, |file| {
            read(file, part).map_err(|error| match error.kind() {
                ErrorKind::NotFound => Error::Missing(path.to_owned()),
                _ => failure("read", file, &error),
            })
        })?;
        part.check(path, bytes.len() as u64).map(|()| bytes)
    }

    fn put(&self, path: &str, bytes: Bytes, progress: &Progress) -> Result<()> {
        self.guarded(path, progress, |file| {
            let name = format!("{}-{}", path.split('/').next().unwrap_or_default(), Id(random()));
            let temporary = self.base().join(TEMPORARY).join(name);
            self.write(&temporary, file, &bytes).map_err(|error| {
                drop(fs::remove_file(&temporary));
                failure("write", file, &error)
            })
        })
    }

    fn delete(&self, path: &str, progress: &Progress) -> Result<()> {
        self.guarded(path, progress, |file| {
            allow_absence(fs::remove_file(file).and_then(|()| sync_parent(file)))
                .map_err(|error| failure("delete", file, &error))
        })
    }

    fn list(&self, directory: &str, progress: &Progress) -> Result<Vec<ListedFile>> {
        self.guarded(directory, progress, |_| {
            let (mut files, mut waiting) = (Vec::new(), vec![directory.to_owned()]);
            while let Some(directory) = waiting.pop() {
                progress.check()?;
                let children = self.children(&directory)?;
                files.extend(children.files);
                waiting.extend(children.directories);
            }
            Ok(files)
        })
    }
}

fn read(file: &Path, part: ReadRange) -> io::Result<Vec<u8>> {
    let mut input = File::open(file)?;
    let (offset, limit) = match part {
        ReadRange::Whole { max_bytes } => (0, max_bytes.saturating_add(1)),
        ReadRange::Range { offset, length } => (offset, length),
    };
    let mut bytes = Vec::with_capacity(limit.min(input.metadata()?.len()) as usize);
    input.seek(SeekFrom::Start(offset))?;
    input.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn make_directory(path: &Path) -> io::Result<()> {
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
        _ => sync_parent(path),
    }
}

fn sync_parent(path: &Path) -> io::Result<()> {
    match skep_files::sync_parent(path) {
        // Some file servers cannot sync a directory.
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
        other => other,
    }
}

fn allow_absence(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn failure(action: &str, path: &Path, error: &io::Error) -> Error {
    let text = format!("{action} {}: {error}", path.display());
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Error::Full(format!("cannot {text}")),
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem | ErrorKind::NotADirectory => {
            Error::Refused(text)
        }
        _ => Error::Unreachable(format!("cannot {text}")),
    }
}
