//! Writes a new archive of an unpacked layer that has no usable outline.

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Metadata};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, ResolveFlags, major, minor, openat2};
use skep_archive::pax_time;
use skep_files::{LowerReferences, SELINUX_LABEL, Xattrs};
use tar::{Builder, EntryType, Header};

/// Attributes that overlayfs uses itself. Archives have marker files instead.
const OVERLAY_XATTR: &str = "trusted.overlay.";
const OPAQUE_XATTR: &str = "trusted.overlay.opaque";
const OPAQUE_MARK: &str = ".wh..wh..opq";
const REMOVED_MARK: &str = ".wh.";

/// Why a layer that refers to files below it cannot become an archive.
pub(crate) const INCOMPLETE_LAYER: &str = "an older version of Skep made a layer with overlayfs's redirect_dir or metacopy, so \
    its archive would lack files: build the image again, or copy a container's files with `skep export` and `skep import`";

/// Writes a new archive of an unpacked layer. Overlayfs's markers for removed names are converted to those of
/// archives. The same directory always gives the same archive.
///
/// # Errors
/// When the directory cannot be read, or `out` fails.
pub(crate) fn write_plain(directory: &Path, out: impl Write) -> io::Result<()> {
    let mut archive =
        LayerPacker { root: File::open(directory)?, builder: Builder::new(out), linked: HashMap::new() };
    archive.entry(Path::new("."), &archive.open(Path::new("."))?)?;
    archive.contents()?;
    archive.builder.into_inner()?.flush()
}

struct LayerPacker<W: Write> {
    root: File,
    builder: Builder<W>,
    /// Files with several names, by device and inode number. The first name has the content; the others
    /// become hard links.
    linked: HashMap<(u64, u64), PathBuf>,
}

impl<W: Write> LayerPacker<W> {
    /// Writes everything below the root, each directory followed by its contents. `skep_files::Walk` has no fixed order,
    /// and `PathWalk` would follow a link that a container puts in the way.
    fn contents(&mut self) -> io::Result<()> {
        let mut waiting = self.paths_in(Path::new(""))?;
        while let Some(path) = waiting.pop() {
            let file = self.open(&path)?;
            let found = file.metadata()?;
            let kind = found.file_type();
            if kind.is_char_device() && found.rdev() == 0 {
                let (dir, name) = (path.parent(), path.file_name().unwrap_or_default());
                self.mark(dir.unwrap_or(Path::new("")), &[OsStr::new(REMOVED_MARK), name])?;
            } else if !kind.is_socket() {
                // A socket is useless without the process that created it, and archives cannot contain one.
                self.entry(&path, &file)?;
            }
            if kind.is_dir() {
                waiting.extend(self.paths_in(&path)?);
            }
        }
        Ok(())
    }

    /// The paths of a directory's entries, in descending order.
    fn paths_in(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        let names = fs::read_dir(path_of(&self.open(dir)?))?.map(|entry| Ok(entry?.file_name()));
        let mut names = names.collect::<io::Result<Vec<OsString>>>()?;
        names.sort_unstable();
        Ok(names.into_iter().rev().map(|name| dir.join(name)).collect())
    }

    /// A handle (`O_PATH`) that was reached through no link. A container that is committed without a pause can replace
    /// any part of a path by one, which would be resolved on the node.
    fn open(&self, path: &Path) -> io::Result<File> {
        let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        Ok(openat2(&self.root, Path::new(".").join(path), flags, Mode::empty(), ResolveFlags::NO_SYMLINKS)?
            .into())
    }

    fn entry(&mut self, path: &Path, file: &File) -> io::Result<()> {
        let (found, parent) = (&file.metadata()?, self.open(path.parent().unwrap_or(path))?);
        let whole = path_of(&parent).join(path.file_name().unwrap_or(OsStr::new(".")));
        let mut header = Header::new_gnu();
        header.set_mode(found.mode() & 0o7777);
        header.set_uid(found.uid().into());
        header.set_gid(found.gid().into());
        header.set_mtime(u64::try_from(found.mtime()).unwrap_or_default());
        header.set_size(0);
        let kind = found.file_type();
        if !kind.is_dir() && found.nlink() > 1 {
            let number = (found.dev(), found.ino());
            if let Some(first) = self.linked.get(&number) {
                header.set_entry_type(EntryType::Link);
                return self.builder.append_link(&mut header, path, first);
            }
            self.linked.insert(number, path.to_owned());
        }
        let attributes = self.extensions(&whole, found)?;
        let opaque = attributes.iter().any(|(name, _)| name == OPAQUE_XATTR);
        let said = attributes.iter().filter(|(name, _)| !name.contains(OVERLAY_XATTR));
        self.builder.append_pax_extensions(said.map(|(name, value)| (name.as_str(), value.as_slice())))?;
        if kind.is_symlink() {
            header.set_entry_type(EntryType::Symlink);
            return self.builder.append_link(&mut header, path, fs::read_link(&whole)?);
        }
        if kind.is_file() {
            header.set_size(found.len());
            return self.builder.append_data(&mut header, path, File::open(path_of(file))?);
        }
        header.set_entry_type(if kind.is_dir() {
            EntryType::Directory
        } else if kind.is_fifo() {
            EntryType::Fifo
        } else if kind.is_block_device() {
            EntryType::Block
        } else {
            EntryType::Char
        });
        if kind.is_block_device() || kind.is_char_device() {
            header.set_device_major(major(found.rdev()))?;
            header.set_device_minor(minor(found.rdev()))?;
        }
        self.builder.append_data(&mut header, path, io::empty())?;
        if opaque {
            return self.mark(path, &[OsStr::new(OPAQUE_MARK)]);
        }
        Ok(())
    }

    fn mark(&mut self, dir: &Path, name: &[&OsStr]) -> io::Result<()> {
        let name: Vec<u8> = name.iter().flat_map(|part| part.as_bytes()).copied().collect();
        let mut header = Header::new_gnu();
        header.set_mode(0o600);
        header.set_size(0);
        self.builder.append_data(&mut header, dir.join(OsStr::from_bytes(&name)), io::empty())
    }

    /// What does not fit into the header: fractions of seconds, times before 1970, and extended attributes.
    fn extensions(&self, path: &Path, found: &Metadata) -> io::Result<Vec<(String, Vec<u8>)>> {
        let mut records = Vec::new();
        if found.mtime() < 0 || found.mtime_nsec() != 0 {
            records.push(("mtime".to_owned(), pax_time(found.mtime(), found.mtime_nsec()).into_bytes()));
        }
        let attributes = Xattrs::At(path).read(|name| name != SELINUX_LABEL)?;
        let names: Vec<_> = attributes.iter().map(|(name, _)| name.clone()).collect();
        if LowerReferences::of_file(&names) != LowerReferences::None {
            return Err(io::Error::other(INCOMPLETE_LAYER));
        }
        for (name, value) in attributes {
            let Ok(name) = name.to_str() else { continue };
            let key = if name == OPAQUE_XATTR { name.to_owned() } else { format!("SCHILY.xattr.{name}") };
            records.push((key, value));
        }
        Ok(records)
    }
}

fn path_of(handle: &File) -> PathBuf {
    format!("/proc/self/fd/{}", handle.as_raw_fd()).into()
}
