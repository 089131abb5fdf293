//! Writes layers: tar archives with files at their places in an image.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{BufWriter, PipeWriter, Read, Write};
use std::path::{Path, PathBuf};

use tar::{EntryType, Header};

use crate::attributes::{self, Attributes};
use crate::entry::{EntryKind, Look, TreeEntry};
use crate::{BuildError, rooted};

/// Names with this start mean deleted files in a layer.
const DELETED: &str = ".wh.";

/// A layer that grows on top of an image.
pub(crate) struct Layer {
    archive: Archive,
    /// The directory with the image's files, if it has any.
    target: Option<PathBuf>,
    /// The owner of directories that are made on the way.
    owner: (u32, u32),
    /// Where the directories that were written really are.
    dirs: BTreeMap<PathBuf, PathBuf>,
    /// Where the files with several names were written first, and the same by path.
    linked: BTreeMap<(u64, u64), PathBuf>,
    firsts: BTreeMap<PathBuf, (u64, u64)>,
    /// The attributes of the next file.
    attributes: Attributes,
}

impl Layer {
    /// A layer that is written to a pipe. `target` is the directory with the image's files, if it has any, and `owner` that
    /// of directories that are made on the way.
    pub(crate) fn new(pipe: PipeWriter, target: Option<PathBuf>, owner: (u32, u32)) -> Self {
        Self {
            archive: Archive::Empty(Some(pipe)),
            target,
            owner,
            dirs: BTreeMap::new(),
            linked: BTreeMap::new(),
            firsts: BTreeMap::new(),
            attributes: Vec::new(),
        }
    }

    /// Ends the archive. Nothing is written if the layer changes nothing.
    pub(crate) fn finish(self) -> Result<(), BuildError> {
        let Archive::Begun(archive) = self.archive else { return Ok(()) };
        let written = archive.into_inner().and_then(|mut pipe| pipe.flush());
        written.map_err(BuildError::file("write", Path::new("the new layer")))
    }

    /// What the image has at a path, after its links. `None` if nothing is there.
    pub(crate) fn existing(&self, path: &Path) -> Result<Option<(PathBuf, Metadata)>, BuildError> {
        let Some(target) = &self.target else { return Ok(None) };
        let real = rooted::resolve(target, path)?;
        Ok(fs::symlink_metadata(target.join(&real)).ok().map(|metadata| (real, metadata)))
    }

    /// Makes sure that a directory and those above it are in the layer, and returns where it really is. What the image has
    /// keeps its look, or gets that of `copied`.
    pub(crate) fn dir(&mut self, path: &Path, new: Look, copied: bool) -> Result<PathBuf, BuildError> {
        rooted::check_length(path)?;
        let path = path.strip_prefix("/").unwrap_or(path);
        let mut real = PathBuf::new();
        let mut open = Vec::new();
        for above in path.ancestors() {
            match self.dirs.get(above) {
                Some(known) if above != path || !copied => {
                    real.clone_from(known);
                    break;
                }
                _ => open.extend(above.file_name().map(|name| (above, name))),
            }
        }
        for (above, name) in open.into_iter().rev() {
            let last = above == path;
            let look = if last { new } else { Look::new(0o755, self.owner) };
            real = self.enter(real.join(name), look, last && copied)?;
            self.dirs.insert(above.to_owned(), real.clone());
        }
        Ok(real)
    }

    /// Writes one directory. Those above it are written, and no part of their path is a link.
    fn enter(&mut self, place: PathBuf, new: Look, copied: bool) -> Result<PathBuf, BuildError> {
        let there = self.at(&place);
        let there = match there {
            Some(metadata) if metadata.is_symlink() => match self.existing(&place)? {
                Some((real, metadata)) if metadata.is_dir() => return self.dir(&real, new, copied),
                // A link that leads nowhere gives way.
                found => found.map(|(_, metadata)| metadata),
            },
            other => other,
        };
        let look = match there {
            Some(metadata) if !metadata.is_dir() => {
                let message =
                    format!("/{} is a file in the image, so it can't be a directory", place.display());
                return Err(BuildError::Refused(message));
            }
            Some(metadata) if !copied => Look::of(&metadata),
            _ => new,
        };
        check_name(&place)?;
        let mut header = header(EntryType::Directory, look);
        let added = self.archive.begin()?.append_data(&mut header, &place, std::io::empty());
        added.map_err(BuildError::file("copy", &place))?;
        Ok(place)
    }

    /// What the image has at a path without links on the way.
    fn at(&self, place: &Path) -> Option<Metadata> {
        fs::symlink_metadata(self.target.as_ref()?.join(place)).ok()
    }

    /// Writes a file, directory or link of a tree to a path. From an image, files bring their attributes, and names of the
    /// same file stay such.
    pub(crate) fn copy(
        &mut self,
        entry: &TreeEntry,
        look: Look,
        path: &Path,
        of_image: bool,
    ) -> Result<(), BuildError> {
        if let Some(replaced) = self.firsts.remove(path) {
            self.linked.remove(&replaced);
        }
        if of_image && let Some(number) = entry.number {
            if let Some(first) = self.linked.get(&number).cloned() {
                return self.link(path, EntryType::Link, &first, look);
            }
            self.linked.insert(number, path.to_owned());
            self.firsts.insert(path.to_owned(), number);
        }
        match &entry.kind {
            EntryKind::Directory => self.dir(path, look, true).map(drop),
            EntryKind::Link(target) => self.link(path, EntryType::Symlink, target, look),
            EntryKind::File => {
                let opened = File::open(&entry.path).and_then(|file| Ok((file.metadata()?.len(), file)));
                let (size, file) = opened.map_err(BuildError::file("read", &entry.path))?;
                if of_image {
                    self.attributes =
                        attributes::of_file(&entry.path).map_err(BuildError::file("read", &entry.path))?;
                }
                self.file(path, look, size, file)
            }
        }
    }

    /// Gives the next file these attributes.
    pub(crate) fn describe(&mut self, attributes: Attributes) {
        self.attributes = attributes;
    }

    /// Writes a file. `content` must have `size` bytes.
    pub(crate) fn file(
        &mut self,
        path: &Path,
        look: Look,
        size: u64,
        content: impl Read,
    ) -> Result<(), BuildError> {
        let place = self.place(path)?;
        let attributes = std::mem::take(&mut self.attributes);
        let records = attributes.iter().map(|(name, value)| (name.as_str(), value.as_slice()));
        self.archive.begin()?.append_pax_extensions(records).map_err(BuildError::file("copy", path))?;
        let mut header = header(EntryType::Regular, look);
        header.set_size(size);
        let exact = ExactReader { content: content.take(size), left: size };
        self.archive.begin()?.append_data(&mut header, &place, exact).map_err(BuildError::file("copy", path))
    }

    /// Writes a link: a symbolic one, or a second name for a file of this layer.
    pub(crate) fn link(
        &mut self,
        path: &Path,
        kind: EntryType,
        target: &Path,
        look: Look,
    ) -> Result<(), BuildError> {
        let place = self.place(path)?;
        let target = if kind == EntryType::Link { self.place(target)? } else { target.to_owned() };
        let mut header = header(kind, look);
        self.archive
            .begin()?
            .append_link(&mut header, &place, &target)
            .map_err(BuildError::file("copy", path))
    }

    /// Writes a device or a pipe.
    pub(crate) fn device(&mut self, path: &Path, header: &Header, look: Look) -> Result<(), BuildError> {
        let place = self.place(path)?;
        let mut own = self::header(header.entry_type(), look);
        let numbers = header.device_major().and_then(|major| Ok((major, header.device_minor()?)));
        if let Ok((Some(major), Some(minor))) = numbers {
            let set = own.set_device_major(major).and_then(|()| own.set_device_minor(minor));
            set.map_err(BuildError::file("copy", path))?;
        }
        self.archive
            .begin()?
            .append_data(&mut own, &place, std::io::empty())
            .map_err(BuildError::file("copy", path))
    }

    /// Where a new file really goes. The directory for it is made.
    fn place(&mut self, path: &Path) -> Result<PathBuf, BuildError> {
        check_name(path)?;
        let (Some(above), Some(name)) = (path.parent(), path.file_name()) else {
            return Err(BuildError::Refused("/ is a directory, so a file can't take its place".to_owned()));
        };
        let place = self.dir(above, Look::new(0o755, self.owner), false)?.join(name);
        if self.at(&place).is_some_and(|metadata| metadata.is_dir()) {
            let message =
                format!("/{} is a directory in the image, so a file can't take its place", place.display());
            return Err(BuildError::Refused(message));
        }
        Ok(place)
    }
}

fn header(kind: EntryType, look: Look) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_mode(look.mode);
    header.set_uid(look.uid.into());
    header.set_gid(look.gid.into());
    header.set_mtime(look.time);
    header.set_size(0);
    header
}

fn check_name(path: &Path) -> Result<(), BuildError> {
    match path.file_name() {
        Some(name) if name.as_encoded_bytes().starts_with(DELETED.as_bytes()) => {
            let message =
                format!("{} can't be copied: a name with {DELETED} means a deleted file", path.display());
            Err(BuildError::Refused(message))
        }
        _ => Ok(()),
    }
}

/// An archive that begins with its first entry.
enum Archive {
    Empty(Option<PipeWriter>),
    Begun(tar::Builder<BufWriter<PipeWriter>>),
}

impl Archive {
    fn begin(&mut self) -> Result<&mut tar::Builder<BufWriter<PipeWriter>>, BuildError> {
        if let Self::Empty(pipe) = self
            && let Some(pipe) = pipe.take()
        {
            *self = Self::Begun(tar::Builder::new(BufWriter::with_capacity(1 << 18, pipe)));
        }
        match self {
            Self::Begun(archive) => Ok(archive),
            Self::Empty(_) => Err(BuildError::Refused("the layer has ended".to_owned())),
        }
    }
}

/// Fails if a file ends too early, because the archive would be broken.
struct ExactReader<R> {
    content: std::io::Take<R>,
    left: u64,
}

impl<R: Read> Read for ExactReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let read = self.content.read(buffer)?;
        self.left = self.left.saturating_sub(read as u64);
        if read == 0 && self.left > 0 && !buffer.is_empty() {
            let message = "the file became shorter while it was copied";
            return Err(std::io::Error::new(std::io::ErrorKind::UnexpectedEof, message));
        }
        Ok(read)
    }
}
