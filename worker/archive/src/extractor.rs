//! Creates the files, directories and links for the entries of a layer.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::rc::Rc;

use rustix::fs::{
    AtFlags, FileType, Gid, Mode, OFlags, RawMode, Timespec, Timestamps, Uid, chmodat, chownat, fchmod,
    fchown, fstat, futimens, linkat, makedev, mkdirat, openat, symlinkat, utimensat,
};
use rustix::io::Errno;
use skep_files::Xattrs;

use crate::error::UnpackError;
use crate::options::{Owners, UnpackOptions};
use crate::reader::{EntryKind, TarEntry};
use crate::root::{Root, has_mounts, is_directory, is_whiteout, look, parts, remove};
use crate::system::{is_mount_point, make_node, open_handle, reopen, set_node_mode, start_writeback};

/// Prefixes of entries that mark removed names (OCI image specification, layer.md, "Whiteouts").
const WHITEOUT: &[u8] = b".wh.";
const OPAQUE: &[u8] = b".wh..wh..opq";
/// Other names with this prefix are metadata of an old file system (aufs).
const BOOKKEEPING: &[u8] = b".wh..wh.";
/// Attributes that control where overlayfs looks for files. Layers must not set them.
const OVERLAY_XATTR: &[u8] = b"trusted.overlay.";
const OPAQUE_XATTR: &[u8] = b"trusted.overlay.opaque";
/// Most implied directories that are recorded for a layer. They are looked up whenever a container is created.
const IMPLIED_MAX: usize = 1000;
/// Both the decompression and the file system are much slower with the 8 KiB of `io::copy`.
const PIECE_BYTES: usize = 256 * 1024;
/// Layers are synced at the end. The disk can write files of this size meanwhile; smaller ones are quicker together.
const WRITEBACK_BYTES_MIN: u64 = 64 * 1024;

/// The caller adds the entry's path to the error.
type Result<T> = std::result::Result<T, UnpackError>;

/// Whether a layer's entry has content that is written to a file as it is. Entries that mark removed names have none.
pub fn has_file(entry: &TarEntry) -> bool {
    let is_mark = || {
        let path = parts(&entry.path).unwrap_or_default();
        path.last().is_some_and(|name| name.as_bytes().starts_with(WHITEOUT))
    };
    entry.kind == EntryKind::File && entry.size > 0 && entry.sparse.is_none() && !is_mark()
}

/// Unpacks one archive.
#[derive(Debug)]
pub struct Extractor<'a> {
    root: Root<'a>,
    options: Rc<UnpackOptions>,
    /// Whether it is a layer of an image, in which some names mark removed files.
    layer: bool,
    /// The directories' times. They are set at the end, because adding files to a directory changes its time.
    times: Vec<(Vec<OsString>, Timestamps)>,
    bytes: u64,
    /// Whether a later entry of this layer replaced an earlier one.
    replaced: bool,
    piece: Vec<u8>,
}

impl<'a> Extractor<'a> {
    pub fn new(directory: &'a impl AsFd, options: UnpackOptions) -> Self {
        let (mut root, options) = (Root::new(directory.as_fd()), Rc::new(options));
        root.refuses_links = options.refuses_links;
        Self {
            root,
            options,
            layer: false,
            times: Vec::new(),
            bytes: 0,
            replaced: false,
            piece: vec![0; PIECE_BYTES],
        }
    }

    /// The same for a layer of an image.
    pub fn of_layer(directory: &'a File) -> Self {
        let options = UnpackOptions { is_sole_writer: true, ..UnpackOptions::default() };
        Self { layer: true, ..Self::new(directory, options) }
    }

    /// Creates the file system object for this entry.
    pub fn put(&mut self, entry: &TarEntry, content: &mut impl Read) -> Result<()> {
        let options = Rc::clone(&self.options);
        let path = options.place(parts(&entry.path)?);
        let Some((name, dir)) = path.as_deref().and_then(<[_]>::split_last) else {
            return if self.layer { self.put_root(entry) } else { Ok(()) };
        };
        if self.layer {
            if let Some(hidden) = name.as_bytes().strip_prefix(WHITEOUT) {
                return self.put_mark(dir, name.as_bytes(), OsStr::from_bytes(hidden));
            }
        } else if options.keeps_kinds {
            self.check_kind(entry, dir, name)?;
        }
        match entry.kind {
            EntryKind::Directory => {
                self.put_directory(entry, dir, name)?;
                let owned: Vec<OsString> = dir.iter().chain([name]).map(|part| (*part).to_owned()).collect();
                self.root.implied.remove(&owned.join(OsStr::new("/")));
                self.times.push((owned, times(entry)));
                Ok(())
            }
            EntryKind::Character(..) | EntryKind::Block(..) if options.is_untrusted => {
                Err("it is a device: add --archive if you trust it".into())
            }
            EntryKind::HardLink => self.put_link(entry, dir, name),
            EntryKind::File => self.put_file(entry, dir, name, content),
            _ => self.put_special(entry, dir, name),
        }
    }

    /// The directories that were made for the entries in them, and have no entry of their own. Of very many, the outer
    /// ones: lower layers rarely have the others.
    pub fn implied(&self) -> Vec<String> {
        let mut paths: Vec<&str> = self.root.implied.iter().filter_map(|path| path.to_str()).collect();
        paths.sort_by_cached_key(|path| path.matches('/').count());
        paths.into_iter().take(IMPLIED_MAX).map(str::to_owned).collect()
    }

    /// Sets the directories' times. Returns the total size of all files in bytes, and whether every written
    /// file still exists.
    pub fn finish(mut self) -> Result<(u64, bool)> {
        for (path, times) in std::mem::take(&mut self.times) {
            let Some((name, dir)) = path.split_last() else {
                let root =
                    self.root.dir(&[], false).and_then(readable).map_err(failed_to("open the layer"))?;
                futimens(root, &times).map_err(failed_to("set the layer's time"))?;
                continue;
            };
            let dir: Vec<&OsStr> = dir.iter().map(OsString::as_os_str).collect();
            // A later entry may have replaced the directory.
            if let Ok(dir) = self.root.dir(&dir, false)
                && look(dir, name).is_ok_and(|found| found.is_some_and(|found| is_directory(&found)))
            {
                utimensat(dir, name.as_os_str(), &times, AtFlags::SYMLINK_NOFOLLOW)
                    .map_err(failed_to("set a directory's time"))?;
            }
        }
        Ok((self.bytes, !self.replaced))
    }

    fn put_root(&mut self, entry: &TarEntry) -> Result<()> {
        if entry.kind != EntryKind::Directory {
            return Err("the layer's root is not a directory".into());
        }
        let root = self.root.dir(&[], false).and_then(readable).map_err(failed_to("open the layer"))?;
        self.describe(&root, entry)?;
        self.times.push((Vec::new(), times(entry)));
        Ok(())
    }

    /// Refuses to replace a directory by something else, or something else by a directory.
    fn check_kind(&mut self, entry: &TarEntry, path: &[&OsStr], name: &OsStr) -> Result<()> {
        let Ok(dir) = self.root.dir(path, false) else { return Ok(()) };
        let found = look(dir, name).map_err(failed_to("look for it"))?;
        match found.map(|found| (is_directory(&found), entry.kind == EntryKind::Directory)) {
            Some((true, false)) => Err("it would replace a directory: remove that first".into()),
            Some((false, true)) => {
                Err("this directory would replace something that is none: remove that first".into())
            }
            _ => Ok(()),
        }
    }

    fn put_directory(&mut self, entry: &TarEntry, path: &[&OsStr], name: &OsStr) -> Result<()> {
        let dir = self.dir(path)?;
        let found = look(&dir, name).map_err(failed_to("look for it"))?;
        if !found.as_ref().is_some_and(is_directory) {
            if found.is_some() {
                self.clear(&dir, name)?;
            }
            mkdirat(&dir, name, Mode::RWXU).map_err(failed_to("make the directory"))?;
        }
        let made = open_directory(&dir, name).map_err(failed_to("open the directory"))?;
        if self.layer && found.as_ref().is_some_and(is_whiteout) {
            // The layer removed this name earlier, and now creates it again: the lower layers' content must
            // stay hidden.
            set_opaque(&made)?;
        }
        self.describe(&made, entry)
    }

    fn put_file(
        &mut self,
        entry: &TarEntry,
        path: &[&OsStr],
        name: &OsStr,
        content: &mut impl Read,
    ) -> Result<()> {
        let dir = self.dir(path)?;
        let flags = OFlags::CREATE | OFlags::EXCL | OFlags::WRONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        // A file on which another is mounted, such as a container's /etc/hosts, can only be written anew.
        let mounted = !self.layer && is_mount_point(&dir, name);
        let made = match mounted {
            true => emptied(&dir, name).map_err(failed_to("write it"))?,
            false => self.place(&dir, name, || openat(&dir, name, flags, Mode::RUSR | Mode::WUSR))?,
        };
        let mut file = File::from(made);
        let written = match &entry.sparse {
            Some(sparse) => sparse.write(content, &file),
            None => self.copy(content, &mut file),
        };
        self.bytes += written.map_err(|error| UnpackError::from(error).context("write it"))?;
        let file = OwnedFd::from(file);
        self.describe(&file, entry)?;
        if self.layer && entry.size >= WRITEBACK_BYTES_MIN {
            start_writeback(&file);
        }
        futimens(&file, &times(entry)).map_err(failed_to("set its time"))
    }

    fn copy(&mut self, content: &mut impl Read, file: &mut File) -> io::Result<u64> {
        let mut written = 0;
        loop {
            let length = match content.read(&mut self.piece) {
                Ok(0) => return Ok(written),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                length => length?,
            };
            file.write_all(self.piece.get(..length).unwrap_or_default())?;
            written += length as u64;
        }
    }

    /// Creates a symbolic link, pipe or device.
    fn put_special(&mut self, entry: &TarEntry, path: &[&OsStr], name: &OsStr) -> Result<()> {
        let dir = self.dir(path)?;
        let mode = mode(entry);
        let node = |kind, device| make_node(&dir, name, kind, mode, device);
        self.place(&dir, name, || match entry.kind {
            EntryKind::Character(major, minor) => node(FileType::CharacterDevice, makedev(major, minor)),
            EntryKind::Block(major, minor) => node(FileType::BlockDevice, makedev(major, minor)),
            EntryKind::Fifo => node(FileType::Fifo, 0),
            _ => symlinkat(entry.link.as_slice(), &dir, name),
        })?;
        let (owner, group) = owner(entry, self.options.owners);
        chownat(&dir, name, owner, group, AtFlags::SYMLINK_NOFOLLOW).map_err(failed_to("set its owner"))?;
        if entry.kind != EntryKind::Symlink {
            // The umask had been applied to its mode.
            let changed = match self.options.is_sole_writer {
                true => chmodat(&dir, name, mode, AtFlags::empty()),
                false => set_node_mode(&dir, name, mode),
            };
            changed.map_err(failed_to("set its mode"))?;
        }
        utimensat(&dir, name, &times(entry), AtFlags::SYMLINK_NOFOLLOW).map_err(failed_to("set its time"))
    }

    fn put_link(&mut self, entry: &TarEntry, path: &[&OsStr], name: &OsStr) -> Result<()> {
        let link = String::from_utf8_lossy(&entry.link);
        let nowhere = || {
            UnpackError::from(format!(
                "it is a hard link to '{link}', which does not come before it in the layer"
            ))
        };
        let target = parts(&entry.link).map_err(|error| format!("hard link to '{link}': {error}"))?;
        let options = Rc::clone(&self.options);
        let target = options.place(target).unwrap_or_default();
        let (target_name, target_path) = target.split_last().ok_or_else(nowhere)?;
        let from = self.root.dir(target_path, false).and_then(keep).map_err(|_| nowhere())?;
        let found =
            look(&from, target_name).map_err(failed_to("look for the link's target"))?.ok_or_else(nowhere)?;
        let dir = self.dir(path)?;
        let same = look(&dir, name).map_err(failed_to("look for it"))?;
        if same.is_some_and(|same| (same.st_dev, same.st_ino) == (found.st_dev, found.st_ino)) {
            return Ok(());
        }
        self.place(&dir, name, || linkat(&from, *target_name, &dir, name, AtFlags::empty()))
    }

    /// Handles an entry that marks a removed name.
    fn put_mark(&mut self, path: &[&OsStr], mark: &[u8], hidden: &OsStr) -> Result<()> {
        // The layer has put a file in the directory's place, which hides all that was in it.
        if matches!(self.root.dir(path, false), Err(Errno::NOTDIR)) {
            return Ok(());
        }
        if mark == OPAQUE {
            let dir =
                self.dir(path).and_then(|dir| readable(dir).map_err(failed_to("open the directory")))?;
            return set_opaque(&dir);
        }
        if mark.starts_with(BOOKKEEPING) {
            return Ok(());
        }
        if matches!(hidden.as_bytes(), b"" | b"." | b"..") {
            return Err("it marks a directory itself as removed, which is not allowed".into());
        }
        let dir = self.dir(path)?;
        match look(&dir, hidden).map_err(failed_to("look for what it removes"))? {
            // If this layer itself creates the name, it is kept. A directory is made opaque, to hide what the
            // lower layers have in it.
            Some(found) if is_directory(&found) => {
                set_opaque(&open_directory(&dir, hidden).map_err(failed_to("open the directory"))?)
            }
            Some(_) => Ok(()),
            None => make_node(&dir, hidden, FileType::CharacterDevice, Mode::empty(), 0)
                .map_err(failed_to("mark the name as removed")),
        }
    }

    fn dir(&mut self, path: &[&OsStr]) -> Result<OwnedFd> {
        let reason = |error| match error {
            Errno::EXIST => "a directory of its path is a link that leads nowhere".into(),
            Errno::LOOP if self.options.refuses_links => "its path leads through a link".into(),
            error => failed_to("make its directory")(error),
        };
        self.root.dir(path, true).and_then(keep).map_err(reason)
    }

    /// Creates a new object; an existing one with the same name is removed first.
    fn place<T>(
        &mut self,
        dir: &OwnedFd,
        name: &OsStr,
        make: impl Fn() -> rustix::io::Result<T>,
    ) -> Result<T> {
        match make() {
            Err(Errno::EXIST) => {
                self.clear(dir, name)?;
                make()
            }
            made => made,
        }
        .map_err(failed_to("make it"))
    }

    fn clear(&mut self, dir: &OwnedFd, name: &OsStr) -> Result<()> {
        if !self.layer && has_mounts(dir, name)? {
            return Err("it would replace a mounted secret, config or volume".into());
        }
        self.root.forget();
        // Removing a whiteout loses nothing: the archive's outline contains it.
        self.replaced |= !look(dir, name).is_ok_and(|found| found.as_ref().is_some_and(is_whiteout));
        remove(dir, name).map_err(failed_to("remove what had its name"))
    }

    /// Sets owner, mode and attributes, in this order: a change of the owner clears set-id bits and capabilities.
    fn describe(&self, file: &OwnedFd, entry: &TarEntry) -> Result<()> {
        let (owner, group) = owner(entry, self.options.owners);
        fchown(file, owner, group).map_err(failed_to("set its owner"))?;
        let mut mode = mode(entry);
        if self.options.is_untrusted && entry.kind == EntryKind::File {
            mode.remove(Mode::SUID | Mode::SGID);
        }
        fchmod(file, mode).map_err(failed_to("set its mode"))?;
        // Rights that the archive gives to its owner are not for somebody else.
        let own = |name: &[u8]| self.options.owners == Owners::Own && name.starts_with(b"security.");
        let kept =
            |name: &[u8]| !name.starts_with(OVERLAY_XATTR) && name != skep_files::SELINUX_LABEL && !own(name);
        for (name, value) in entry.xattrs.iter().filter(|(name, _)| kept(name)) {
            match Xattrs::Open(file.as_fd()).set(name, value) {
                // The file system does not support the attribute, or the kernel lacks the security module for it.
                Ok(()) | Err(Errno::NOTSUP) => {}
                Err(error) => {
                    let reason = UnpackError::from(io::Error::from(error));
                    return Err(
                        reason.context(&format!("set its attribute '{}'", String::from_utf8_lossy(name)))
                    );
                }
            }
        }
        Ok(())
    }
}

fn set_opaque(directory: &OwnedFd) -> Result<()> {
    Xattrs::Open(directory.as_fd()).set(OPAQUE_XATTR, b"y").map_err(failed_to("mark the directory as opaque"))
}

/// The owner and group to set; none leaves them as they are.
fn owner(entry: &TarEntry, owners: Owners) -> (Option<Uid>, Option<Gid>) {
    let ids = |uid, gid| (Some(Uid::from_raw(uid)), Some(Gid::from_raw(gid)));
    match owners {
        Owners::Archived => ids(entry.uid, entry.gid),
        Owners::Fixed(uid, gid) => ids(uid, gid),
        Owners::Own => (None, None),
    }
}

fn mode(entry: &TarEntry) -> Mode {
    Mode::from_raw_mode(entry.mode as RawMode)
}

fn times(entry: &TarEntry) -> Timestamps {
    let time = Timespec { tv_sec: entry.mtime.0, tv_nsec: entry.mtime.1 };
    Timestamps { last_access: time, last_modification: time }
}

/// A duplicate of the directory's descriptor, which outlives the cached one.
fn keep(dir: impl AsFd) -> rustix::io::Result<OwnedFd> {
    rustix::io::fcntl_dupfd_cloexec(dir, 0)
}

/// Opens the directory again with a descriptor that allows setting attributes.
fn readable(dir: impl AsFd) -> rustix::io::Result<OwnedFd> {
    open_directory(dir, OsStr::new("."))
}

fn open_directory(dir: impl AsFd, name: &OsStr) -> rustix::io::Result<OwnedFd> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    openat(dir, name, flags, Mode::empty())
}

/// Opens a file to write it anew. Only a regular file is opened, because opening a device may do something.
fn emptied(dir: &OwnedFd, name: &OsStr) -> rustix::io::Result<OwnedFd> {
    let found = open_handle(dir, name)?;
    if FileType::from_raw_mode(fstat(&found)?.st_mode) != FileType::RegularFile {
        return Err(Errno::BUSY);
    }
    reopen(&found, OFlags::WRONLY | OFlags::TRUNC)
}

fn failed_to(what: &'static str) -> impl FnOnce(Errno) -> UnpackError {
    move |error| UnpackError::from(io::Error::from(error)).context(what)
}
