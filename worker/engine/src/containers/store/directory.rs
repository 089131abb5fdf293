//! A container's directory, `containers/<id>/`: its record, its writable layer, its log, and the files of
//! /etc that the engine writes.
//!
//! Processes do not survive a power failure, so the files of a container that ends with its process need not either:
//! those of tasks and of `skep run --rm`. Their directories have a marker, and go if their record is lost. Any other
//! standalone container can be started again, so its record is synced to disk before its creation is acknowledged.

use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::fs::{CWD, RenameFlags, renameat_with};

use super::{damage, migration};
use crate::containers::model::container::{ContainerInfo, Damage, StoredContainer};
use crate::error::EngineError;

/// Attempts to remove a directory to which something is still written.
const REMOVE_TRIES: u32 = 5;
/// Prefix of directories that are being removed; no container id starts with it.
const GOING: &str = ".going-";
/// Marks a task's container that was stopped because its host shut down.
pub(crate) const STOPPED_WITH_HOST: &str = "stopped-with-host";
/// Marks the directory of a container that need not outlive a power failure.
const PASSING: &str = "passing";
/// Marks a container that a user has stopped while the disk had no room for its record.
const STOPPED: &str = "stopped";
/// Programs look for this file in their root directory, to tell that they run in a container.
const DOCKERENV: &str = ".dockerenv";
/// Digits of a container's id.
const ID_DIGITS: usize = 64;

/// What of a record must be on disk when a write returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Durability {
    /// A new record, or else nothing of the container may be left after a power failure.
    New,
    /// This record.
    This,
    /// This record or the one before.
    Either,
}

/// A container that was found on disk.
#[derive(Debug)]
pub(crate) struct FoundContainer {
    pub(crate) stored: StoredContainer,
    /// What is wrong with its record; none when it could be read.
    pub(crate) damage: Option<Damage>,
}

/// The directory with the directories of all containers.
#[derive(Clone, Debug)]
pub(crate) struct Directories {
    root: PathBuf,
}

/// One container's directory.
#[derive(Clone, Debug)]
pub(crate) struct Directory {
    path: PathBuf,
}

impl Directories {
    pub(crate) fn open(root: PathBuf) -> Result<Self, EngineError> {
        fs::create_dir_all(&root).map_err(EngineError::file(format!("create {}", root.display())))?;
        Ok(Self { root })
    }

    pub(crate) fn of(&self, id: &str) -> Directory {
        Directory { path: self.root.join(id) }
    }

    /// Loads every container that has a directory, even if its record cannot be read. Removes what a crash
    /// left half-made or half-removed. `runs` tells whether the keeper knows a container.
    pub(crate) fn load(&self, runs: impl Fn(&str) -> bool) -> Result<Vec<FoundContainer>, EngineError> {
        let failed = || EngineError::file(format!("read {}", self.root.display()));
        let mut found = Vec::new();
        for entry in fs::read_dir(&self.root).map_err(failed())? {
            let name = entry.map_err(failed())?.file_name();
            let Some(name) = name.to_str() else { continue };
            if name.starts_with(GOING) {
                self.of(name).remove_leftover();
            } else if is_id(name) {
                let own = self.of(name);
                if own.is_marked(PASSING) && own.lost_its_record() && !runs(name) {
                    own.remove_leftover();
                } else {
                    found.extend(own.find(name));
                }
            }
        }
        Ok(found)
    }
}

/// Whether a container can be started again after a power failure.
fn is_lasting(info: &ContainerInfo) -> bool {
    !info.of_build && info.standalone.as_ref().is_some_and(|standalone| !standalone.auto_remove)
}

fn is_id(name: &str) -> bool {
    name.len() == ID_DIGITS && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl Directory {
    /// Makes the directory with everything but the record. `info` decides whether it must outlive a power failure.
    pub(crate) fn create_for(
        &self,
        info: &ContainerInfo,
        files: &[(&str, String)],
    ) -> Result<(), EngineError> {
        self.create(files)?;
        // Its name is on disk before that of the record, because file systems keep the order of such changes.
        if is_lasting(info) { Ok(()) } else { self.mark(PASSING) }
    }

    /// Makes the directory with these files, or adds what is missing.
    pub(crate) fn create(&self, files: &[(&str, String)]) -> Result<(), EngineError> {
        for part in ["upper", "work"] {
            let path = self.path.join(part);
            fs::create_dir_all(&path).map_err(EngineError::file(format!("create {}", path.display())))?;
        }
        // A link that the container has put there is not followed.
        let marker = self.path.join("upper").join(DOCKERENV);
        if let Err(error) = fs::File::create_new(&marker)
            && error.kind() != std::io::ErrorKind::AlreadyExists
        {
            return Err(EngineError::file(format!("create {}", marker.display()))(error));
        }
        for (name, content) in files {
            let path = self.path.join(name);
            fs::write(&path, content).map_err(EngineError::file(format!("write {}", path.display())))?;
        }
        Ok(())
    }

    /// Removes what the container has written outside its mounts. [`Self::create`] makes an empty layer.
    pub(crate) fn remove_writable_layer(&self) -> Result<(), EngineError> {
        ["upper", "work"].map(|part| self.path(part)).iter().try_for_each(|path| {
            skep_files::remove(path).map_err(EngineError::file(format!("remove {}", path.display())))
        })
    }

    /// Exchanges what two containers that do not run have written outside their mounts.
    pub(crate) fn exchange_writable_layer(&self, other: &Self) -> Result<(), EngineError> {
        let (own, theirs) = (self.path("upper"), other.path("upper"));
        match renameat_with(CWD, &own, CWD, &theirs, RenameFlags::EXCHANGE) {
            // The other one has just been removed.
            Err(rustix::io::Errno::NOENT) => Ok(()),
            done => {
                done.map_err(io::Error::from).map_err(EngineError::file(format!("move {}", theirs.display())))
            }
        }
    }

    /// Leaves a marker for the next daemon.
    pub(crate) fn mark(&self, name: &str) -> Result<(), EngineError> {
        let path = self.path(name);
        fs::write(&path, "").map_err(EngineError::file(format!("write {}", path.display())))
    }

    /// Removes a marker.
    pub(crate) fn unmark(&self, name: &str) -> Result<(), EngineError> {
        let path = self.path(name);
        skep_files::remove(&path).map_err(EngineError::file(format!("remove {}", path.display())))
    }

    /// Whether a daemon left this marker.
    pub(crate) fn is_marked(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Writes the record to a temporary file and renames it, so that a crash leaves the old record or the new
    /// one. Does nothing if the container was removed meanwhile.
    pub(crate) fn write(
        &self,
        container: &StoredContainer,
        durability: Durability,
    ) -> Result<(), EngineError> {
        let (path, aside) = (self.path.join("record.json"), self.path.join("record.new"));
        let write = || -> io::Result<()> {
            fs::write(&aside, serde_json::to_vec(container).map_err(io::Error::other)?)?;
            if !is_lasting(&container.info) {
                return replace(&aside, &path);
            }
            fs::File::open(&aside)?.sync_all()?;
            fs::rename(&aside, &path)?;
            let directories = match durability {
                Durability::New => [Some(self.path.as_path()), self.path.parent()],
                Durability::This => [Some(self.path.as_path()), None],
                Durability::Either => [None, None],
            };
            directories.into_iter().flatten().try_for_each(skep_files::sync_directory)
        };
        let written = write();
        if let Some(standalone) = container.info.standalone.as_ref().filter(|_| is_lasting(&container.info)) {
            // An empty file needs no block. If this fails too, the error of the record says enough.
            let is_unsaved = written.is_err() && standalone.restarts.stopped;
            drop(if is_unsaved { self.mark(STOPPED) } else { self.unmark(STOPPED) });
        }
        match written {
            Err(error) if error.kind() == io::ErrorKind::NotFound && !self.path.exists() => Ok(()),
            written => written.map_err(EngineError::file(format!("write {}", path.display()))),
        }
    }

    /// Loads the container with this id; none if its record was never written and nothing ever ran in it.
    fn find(&self, id: &str) -> Option<FoundContainer> {
        let damaged = |bytes: &[u8], reason: String| {
            let (stored, damage) = damage::rescue(id, bytes, reason);
            Some(FoundContainer { stored, damage: Some(damage) })
        };
        let path = self.path.join("record.json");
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound && self.is_unused() => {
                self.remove_leftover();
                return None;
            }
            Err(error) => return damaged(&[], format!("{}: {error}", path.display())),
        };
        match migration::parse(&bytes).and_then(serde_json::from_value::<StoredContainer>) {
            Ok(mut stored) if stored.info.id == id => {
                if let Some(standalone) = &mut stored.info.standalone {
                    standalone.restarts.stopped |= self.is_marked(STOPPED);
                }
                Some(FoundContainer { stored, damage: None })
            }
            Ok(other) => damaged(&bytes, format!("{}: it names container {}", path.display(), other.info.id)),
            Err(error) => damaged(&bytes, format!("{}: {error}", path.display())),
        }
    }

    /// Whether a power failure came before the record was on disk: file systems then leave it out, empty or full of
    /// zeros. Any other record that cannot be read is kept.
    fn lost_its_record(&self) -> bool {
        match fs::read(self.path.join("record.json")) {
            Ok(bytes) => bytes.iter().all(|byte| *byte == 0),
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        }
    }

    /// What cannot be removed now is removed at the next start.
    fn remove_leftover(&self) {
        if let Err(error) = self.remove() {
            tracing::warn!(%error, "cannot remove what a crash left of a container");
        }
    }

    /// Whether nothing was ever written by the container.
    fn is_unused(&self) -> bool {
        match fs::read_dir(self.path.join("upper")) {
            Ok(mut entries) => entries.all(|entry| entry.is_ok_and(|it| it.file_name() == DOCKERENV)),
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        }
    }

    /// Removes the directory. It is renamed first: half a container must not look like a whole one.
    pub(crate) fn remove(&self) -> Result<(), EngineError> {
        self.set_aside()?.map_or(Ok(()), |files| files.remove())
    }

    /// The same without the files, which take longer. If nobody removes them, the next start does.
    pub(crate) fn set_aside(&self) -> Result<Option<LeftFiles>, EngineError> {
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        let going = self.path.with_file_name(format!("{GOING}{}", name.trim_start_matches(GOING)));
        match fs::rename(&self.path, &going) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            // Renaming needs disk space, which a full disk may not have.
            Err(_) => LeftFiles(self.path.clone()).remove().map(|()| None),
            Ok(()) => Ok(Some(LeftFiles(going))),
        }
    }
}

/// Puts a file into the place of another one, without waiting for the disk: ext4 writes a new file at once if it is
/// renamed over an old one, but not if they change places.
fn replace(new: &Path, old: &Path) -> io::Result<()> {
    match renameat_with(CWD, new, CWD, old, RenameFlags::EXCHANGE) {
        Ok(()) => fs::remove_file(new),
        // There is no old one, or the file system cannot do it.
        Err(_) => fs::rename(new, old),
    }
}

/// What is left on disk of a container that is gone.
#[derive(Debug)]
#[must_use]
pub(crate) struct LeftFiles(PathBuf);

impl LeftFiles {
    pub(crate) fn remove(self) -> Result<(), EngineError> {
        remove_all(&self.0).map_err(EngineError::file(format!("remove {}", self.0.display())))
    }
}

fn remove_all(path: &Path) -> io::Result<()> {
    let mut tries = 1;
    loop {
        match skep_files::remove(path) {
            // The container's final record was written at the same time.
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty && tries < REMOVE_TRIES => {
                tries += 1
            }
            other => return other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(id: &str) -> StoredContainer {
        let info = ContainerInfo { id: id.into(), name: "db".into(), ..ContainerInfo::default() };
        StoredContainer { info, ended: None }
    }

    #[test]
    fn a_container_that_ends_with_its_process_goes_if_its_record_is_lost() {
        let home = tempfile::tempdir().unwrap();
        let directories = Directories::open(home.path().to_owned()).unwrap();
        let id = "b2".repeat(32);
        let own = directories.of(&id);
        let write = |text: &str| {
            own.create_for(&stored(&id).info, &[]).unwrap();
            fs::write(own.path("upper/data"), "left").unwrap();
            fs::write(own.path("record.json"), text).unwrap();
        };
        write("of another version");
        assert_eq!(directories.load(|_| false).unwrap().len(), 1, "only what is lost goes");
        for lost in ["", "\0\0\0"] {
            write(lost);
            assert_eq!(directories.load(|_| true).unwrap().len(), 1, "it runs");
            assert_eq!(directories.load(|_| false).unwrap().len(), 0);
            assert!(!own.path("").exists());
        }
    }

    #[test]
    fn what_cannot_be_read_is_kept() {
        let home = tempfile::tempdir().unwrap();
        let directories = Directories::open(home.path().to_owned()).unwrap();
        let id = "a1".repeat(32);
        let own = directories.of(&id);
        own.create(&[]).unwrap();
        assert_eq!(directories.load(|_| false).unwrap().len(), 0, "a crash came before its record");
        assert!(!own.path("").exists());

        own.create(&[]).unwrap();
        own.write(&stored(&id), Durability::New).unwrap();
        fs::write(own.path("upper/data"), "mine").unwrap();
        assert_eq!(directories.load(|_| false).unwrap()[0].damage, None);
        let record = own.path("record.json");
        let whole = fs::read_to_string(&record).unwrap();
        let damaged = [
            whole.replace("\"info\"", "\"inof\""),
            whole.replace(&id, "a2"),
            whole.replace(":[]", ":7"),
            String::new(),
        ];
        for text in damaged {
            fs::write(&record, &text).unwrap();
            let found = directories.load(|_| false).unwrap().remove(0);
            assert_eq!(found.stored.info.id, id, "{text}");
            assert!(found.damage.unwrap().reason.starts_with(record.to_str().unwrap()), "{text}");
        }
        fs::remove_file(&record).unwrap();
        // A directory in place of the file causes a read error.
        fs::create_dir(&record).unwrap();
        assert!(directories.load(|_| false).unwrap()[0].damage.is_some());
        fs::remove_dir(&record).unwrap();
        assert!(directories.load(|_| false).unwrap()[0].damage.is_some(), "it is missing, and something ran");
        assert_eq!(fs::read_to_string(own.path("upper/data")).unwrap(), "mine");
        own.remove().unwrap();
        own.remove().unwrap();
        own.write(&stored(&id), Durability::New).unwrap();
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0);
    }

    #[test]
    fn half_a_removal_is_ended_and_what_is_not_ours_stays() {
        let home = tempfile::tempdir().unwrap();
        let directories = Directories::open(home.path().to_owned()).unwrap();
        for name in [".going-a/upper", "lost+found"] {
            fs::create_dir_all(home.path().join(name)).unwrap();
        }
        fs::write(home.path().join("notes"), "mine").unwrap();
        assert_eq!(directories.load(|_| false).unwrap().len(), 0);
        let left: Vec<_> = fs::read_dir(home.path()).unwrap().map(|one| one.unwrap().file_name()).collect();
        assert!(left.len() == 2 && !left.iter().any(|name| name == ".going-a"), "{left:?}");
    }
}
