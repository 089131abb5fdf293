//! Keeps the writable copy of a project file in a volume, and brings it to another version without losing what tasks wrote.
//!
//! ```text
//! content          what the task mounts
//! version.json     the version that was put there last, with a fingerprint of each file
//! set-aside/TIME/  the files that a task had changed, and that a new version has replaced
//! ```
//!
//! Only a file that differs between the two versions is touched. Tasks can put links into the content, so none is followed.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File, FileTimes, Metadata};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use rustix::fs::{
    AtFlags, FileType, Mode, OFlags, ResolveFlags, mkdirat, openat, openat2, readlinkat, renameat, statat,
    symlinkat, unlinkat,
};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use skep_files::{PathEntry, PathWalk};
use skep_model::{ProjectFile, limits};

use super::subpaths::set_owner_and_mode;

const VERSION: &str = "version.json";
const SET_ASIDE: &str = "set-aside";
/// A file is written under this name first, so that no task sees half of it.
const UNFINISHED: &str = "unfinished";

/// What a copy was made from.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Version {
    image_id: String,
    /// Its files and links by their paths in the volume. A path need not be text, so it is in hexadecimal digits.
    files: BTreeMap<String, Fingerprint>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Fingerprint {
    content: String,
    mode: u32,
    owner: (u32, u32),
}

/// A version of a project file.
#[derive(Clone, Debug)]
pub(crate) struct CopySource {
    pub(crate) image_id: String,
    /// The image's only layer.
    pub(crate) layer: PathBuf,
}

/// The copy in the data directory of a volume.
#[derive(Debug)]
pub(crate) struct WritableCopy {
    path: PathBuf,
    root: OwnedFd,
    /// No file gets a later modification time, which would make the volume count as written.
    latest: SystemTime,
    set_aside: PathBuf,
}

impl WritableCopy {
    /// Whether the volume has this version. Blocks.
    pub(crate) fn has(data: &Path, source: &CopySource) -> bool {
        version_in(data).image_id == source.image_id
    }

    /// Brings the volume to this version. `stamp` names the directory for what is set aside. After a crash, a repeat goes on
    /// where it was. Blocks.
    pub(crate) fn update(
        data: &Path,
        source: &CopySource,
        latest: SystemTime,
        stamp: &str,
    ) -> io::Result<()> {
        let old = version_in(data);
        if old.image_id == source.image_id {
            return Ok(());
        }
        let (root, set_aside) = (File::open(data)?.into(), Path::new(SET_ASIDE).join(stamp));
        let copy = Self { path: data.to_owned(), root, latest, set_aside };
        let files = copy.add(&source.layer, &old)?;
        for (key, before) in old.files.iter().filter(|(key, _)| !files.contains_key(*key)) {
            let bytes = hex::decode(key).map_err(io::Error::other)?;
            copy.remove_unless_changed(Path::new(OsStr::from_bytes(&bytes)), before)?;
        }
        copy.record(&Version { image_id: source.image_id.clone(), files })
    }

    /// Adds what is new or different in the layer, and returns all its files.
    fn add(&self, layer: &Path, old: &Version) -> io::Result<BTreeMap<String, Fingerprint>> {
        let (mut files, layer_root) = (BTreeMap::new(), OwnedFd::from(File::open(layer)?));
        let mut walk = PathWalk::new(&layer.join(ProjectFile::CONTENT), ProjectFile::CONTENT);
        while let Some(entry) = walk.step() {
            let PathEntry { path: original, name: path } = &entry;
            let key = hex::encode(path.as_os_str().as_bytes());
            let (metadata, before) = (original.symlink_metadata()?, old.files.get(&key));
            if metadata.is_dir() {
                self.add_directory(path, &metadata, before)?;
                walk.enter(&entry)?;
            } else if let Found::File(content) = found_at(&layer_root, path)? {
                let new =
                    Fingerprint { content, mode: metadata.mode(), owner: (metadata.uid(), metadata.gid()) };
                if before != Some(&new) {
                    self.make_room(path, [before, Some(&new)])?;
                    self.add_file(original, path, &metadata)?;
                }
                files.insert(key, new);
            }
        }
        Ok(files)
    }

    fn add_directory(
        &self,
        path: &Path,
        metadata: &Metadata,
        before: Option<&Fingerprint>,
    ) -> io::Result<()> {
        if found_at(&self.root, path)? == Found::Directory {
            return Ok(());
        }
        self.make_room(path, [before, None])?;
        let (parent, name) = parent_of(&self.root, path)?;
        mkdirat(&parent, name, Mode::RWXU)?;
        let created =
            openat(&parent, name, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
        set_owner_and_mode(&created, (metadata.uid(), metadata.gid()), permissions(metadata))
    }

    fn add_file(&self, original: &Path, path: &Path, metadata: &Metadata) -> io::Result<()> {
        let (parent, name) = parent_of(&self.root, path)?;
        if metadata.is_symlink() {
            return Ok(symlinkat(fs::read_link(original)?, &parent, name)?);
        }
        let mut file = File::create(self.path.join(UNFINISHED))?;
        io::copy(&mut File::open(original)?, &mut file)?;
        file.set_times(FileTimes::new().set_modified(metadata.modified()?.min(self.latest)))?;
        set_owner_and_mode(&file.into(), (metadata.uid(), metadata.gid()), permissions(metadata))?;
        Ok(renameat(&self.root, UNFINISHED, &parent, name)?)
    }

    /// Removes what is at the path if it has the content of one of these versions. Anything else is a task's, and is set aside.
    fn make_room(&self, path: &Path, versions: [Option<&Fingerprint>; 2]) -> io::Result<()> {
        let (parent, name) = parent_of(&self.root, path)?;
        match found_at(&self.root, path)? {
            Found::Nothing => Ok(()),
            Found::File(content) if versions.iter().flatten().any(|version| version.content == content) => {
                Ok(unlinkat(&parent, name, AtFlags::empty())?)
            }
            Found::File(_) | Found::Directory | Found::Other => {
                let aside = self.set_aside.join(path);
                fs::create_dir_all(self.path.join(aside.parent().unwrap_or(&self.set_aside)))?;
                let (aside_parent, aside_name) = parent_of(&self.root, &aside)?;
                tracing::warn!(file = %self.path.join(&aside).display(), "set aside a file that a task had written");
                Ok(renameat(&parent, name, &aside_parent, aside_name)?)
            }
        }
    }

    fn remove_unless_changed(&self, path: &Path, before: &Fingerprint) -> io::Result<()> {
        if found_at(&self.root, path)? != Found::File(before.content.clone()) {
            return Ok(());
        }
        let (parent, name) = parent_of(&self.root, path)?;
        Ok(unlinkat(&parent, name, AtFlags::empty())?)
    }

    /// The files are on disk before the record says so. Otherwise a power cut would leave empty ones that look like a task's work.
    fn record(&self, version: &Version) -> io::Result<()> {
        let mut file = File::create(self.path.join(UNFINISHED))?;
        file.write_all(&serde_json::to_vec(version)?)?;
        file.set_times(FileTimes::new().set_modified(UNIX_EPOCH))?;
        rustix::fs::syncfs(&self.root)?;
        renameat(&self.root, UNFINISHED, &self.root, VERSION)?;
        Ok(rustix::fs::fsync(&self.root)?)
    }
}

/// Without a readable record, every file that differs counts as a task's.
fn version_in(data: &Path) -> Version {
    fs::read(data.join(VERSION))
        .ok()
        .and_then(|bytes| serde_json::from_slice(&bytes).ok())
        .unwrap_or_default()
}

fn permissions(metadata: &Metadata) -> Mode {
    Mode::from_raw_mode(metadata.mode() & 0o777)
}

#[derive(Debug, PartialEq, Eq)]
enum Found {
    Nothing,
    Directory,
    /// A file or a link, with a digest of its content.
    File(String),
    Other,
}

fn found_at(root: &OwnedFd, path: &Path) -> io::Result<Found> {
    let found = parent_of(root, path).and_then(|(parent, name)| {
        let status = statat(&parent, name, AtFlags::SYMLINK_NOFOLLOW)?;
        Ok((parent, name, FileType::from_raw_mode(status.st_mode)))
    });
    let (parent, name, kind) = match found {
        Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => return Ok(Found::Nothing),
        found => found?,
    };
    Ok(match kind {
        FileType::Directory => Found::Directory,
        FileType::Symlink => {
            Found::File(format!("link {}", hex::encode(readlinkat(&parent, name, Vec::new())?.as_bytes())))
        }
        FileType::RegularFile => {
            // A task may just have put a pipe there, whose opening would block.
            let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
            Found::File(digest_of(openat(&parent, name, flags, Mode::empty())?.into())?)
        }
        _ => Found::Other,
    })
}

/// A file that is larger than any version can be is known to differ, so the rest of it is not read.
fn digest_of(file: File) -> io::Result<String> {
    let mut reader = BufReader::new(file.take(limits::PROJECT_FILE_BYTES_MAX as u64 + 1));
    let mut digest = Sha256::new();
    loop {
        let piece = reader.fill_buf()?;
        if piece.is_empty() {
            return Ok(hex::encode(digest.finalize()));
        }
        digest.update(piece);
        let length = piece.len();
        reader.consume(length);
    }
}

fn parent_of<'p>(root: &OwnedFd, path: &'p Path) -> rustix::io::Result<(OwnedFd, &'p OsStr)> {
    let parent = Path::new(".").join(path.parent().unwrap_or(Path::new("")));
    let (flags, resolve) = (OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, ResolveFlags::NO_SYMLINKS);
    let directory = openat2(root, parent, flags, Mode::empty(), resolve)?;
    Ok((directory, path.file_name().ok_or(Errno::INVAL)?))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use tempfile::{TempDir, tempdir};

    use super::*;

    fn write(root: &Path, files: &[(&str, &str)]) {
        for (path, text) in files {
            fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            fs::write(root.join(path), text).unwrap();
        }
    }

    fn update(volume: &TempDir, version: &str, files: &[(&str, &str)]) {
        let layer = tempdir().unwrap();
        write(layer.path(), files);
        let source = CopySource { image_id: version.into(), layer: layer.path().to_owned() };
        WritableCopy::update(volume.path(), &source, SystemTime::now(), version).unwrap();
        assert!(WritableCopy::has(volume.path(), &source));
    }

    #[test]
    fn an_edit_rolls_out_and_back_and_nothing_that_a_task_wrote_is_lost() {
        let volume = tempdir().unwrap();
        let read =
            |path: &str| fs::read_to_string(volume.path().join(path)).unwrap_or_else(|_| "missing".into());
        let first =
            [("content/both", "1"), ("content/ours", "1"), ("content/theirs", "1"), ("content/d/gone", "1")];
        update(&volume, "v1", &first);
        write(
            volume.path(),
            &[("content/both", "task"), ("content/theirs", "task"), ("content/upload", "task")],
        );

        update(&volume, "v2", &[("content/both", "2"), ("content/ours", "2"), ("content/theirs", "1")]);
        let all = ["content/both", "content/ours", "content/theirs", "content/upload", "content/d/gone"];
        assert_eq!(all.map(read), ["2", "2", "task", "task", "missing"]);
        assert_eq!(["set-aside/v2/content/both", "set-aside/v2/content/ours"].map(read), ["task", "missing"]);

        update(&volume, "v1", &first);
        assert_eq!(all.map(read), ["1", "1", "task", "task", "1"]);
    }

    #[test]
    fn a_single_file_is_set_aside_too() {
        let volume = tempdir().unwrap();
        update(&volume, "v1", &[("content", "1")]);
        write(volume.path(), &[("content", "task")]);
        update(&volume, "v2", &[("content", "2")]);
        let read = |path: &str| fs::read_to_string(volume.path().join(path)).unwrap();
        assert_eq!(["content", "set-aside/v2/content"].map(read), ["2", "task"]);
    }

    #[test]
    fn a_link_that_a_task_has_made_leads_nowhere() {
        let (volume, outside) = (tempdir().unwrap(), tempdir().unwrap());
        write(outside.path(), &[("file", "1")]);
        update(&volume, "v1", &[("content/edited/file", "1"), ("content/removed/file", "1")]);
        for name in ["content/edited", "content/removed"] {
            skep_files::remove(volume.path().join(name)).unwrap();
            symlink(outside.path(), volume.path().join(name)).unwrap();
        }
        update(&volume, "v2", &[("content/edited/file", "2")]);
        assert_eq!(fs::read_to_string(outside.path().join("file")).unwrap(), "1");
        assert_eq!(fs::read_to_string(volume.path().join("content/edited/file")).unwrap(), "2");
    }
}
