//! Writes files to an archive.
//!
//! Packing does not use `skep_files::Walk`: entries are sorted, and each directory stays open, so that a running
//! container may move it meanwhile.

use std::collections::HashMap;
use std::ffi::{CString, OsStr};
use std::fs::{File, Metadata};
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{Dev, FileType, OFlags, RawMode, major, minor};
use rustix::io::Errno;
use skep_files::{Cursor, Walk, WalkEvent, Xattrs, sorted_names};
use tar::{Builder, EntryType, Header};

use crate::FoundFile;
use crate::system::{file_system, open_handle, read_link, reopen};

/// Most directories inside each other. Each one takes a descriptor.
const DEPTH_MAX: usize = skep_model::limits::DIRECTORY_DEPTH_MAX;
/// Longest name that fits into a header (tar(5)).
const NAME_BYTES: usize = 100;
/// The number of file systems in memory.
const IN_MEMORY: u64 = 0x0102_1994;
/// File systems whose content the kernel makes up while it is read (magic numbers in linux/magic.h): proc, sysfs, the
/// control groups of both versions, devpts, mqueue, debugfs, tracefs, securityfs and bpf.
const MADE_UP: [u64; 10] = [
    0x9fa0,
    0x6265_6572,
    0x0027_e0eb,
    0x6367_7270,
    0x1cd1,
    0x1980_0202,
    0x6462_6720,
    0x7472_6163,
    0x7363_6673,
    0xcafe_4a11,
];

/// Writes a file, or a directory with everything below it, under another name. `/` as a name leads to absolute paths.
/// Returns the total size of the files in bytes.
///
/// # Errors
/// If it cannot be read, or `out` fails.
pub fn pack(found: FoundFile, name: &OsStr, out: impl Write) -> io::Result<u64> {
    let FoundFile { file, metadata, .. } = found;
    refuse_made_up(&file)?;
    let mut packer = Packer::new(out, &metadata);
    let name = if name == "/" { b"" } else { name.as_bytes() };
    packer.put(&file, name, 0)?;
    packer.builder.into_inner()?.flush()?;
    Ok(packer.bytes)
}

/// Writes everything in a directory, with paths that start there.
///
/// # Errors
/// The same.
pub fn pack_directory(dir: impl AsFd, out: impl Write) -> io::Result<()> {
    let dir = File::from(open_handle(dir, ".")?);
    let mut packer = Packer::new(out, &dir.metadata()?);
    packer.dir(&dir, None, 0)?;
    packer.builder.into_inner()?.flush()
}

/// Checks that a file or directory can be packed, while the reason can still be told: once an archive is being sent, it
/// can only break off.
///
/// # Errors
/// If the kernel makes it up, or directories are nested too deeply.
pub fn check_packable(file: impl AsFd) -> io::Result<()> {
    refuse_made_up(&file)?;
    // Packing reports what cannot be read.
    let Ok(mut walk) = Cursor::open(file, ".").and_then(Walk::new) else { return Ok(()) };
    while let Some(step) = walk.step().transpose() {
        let Ok(WalkEvent::Entered(_)) = step else { continue };
        if is_made_up(walk.here())? {
            walk.skip();
        } else if walk.here().depth() > DEPTH_MAX {
            return Err(io::Error::other(format!("more than {DEPTH_MAX} directories are inside each other")));
        }
    }
    Ok(())
}

struct Packer<W: Write> {
    builder: Builder<W>,
    /// Files with several names, by device and inode number. The first name has the content.
    linked: HashMap<(u64, u64), Vec<u8>>,
    /// The file system where this began.
    device: u64,
    /// Whether the present directory is in memory, mounted somewhere below.
    in_memory: bool,
    /// Total size of the files so far.
    bytes: u64,
}

impl<W: Write> Packer<W> {
    fn new(out: W, start: &Metadata) -> Self {
        Self {
            builder: Builder::new(out),
            linked: HashMap::new(),
            device: start.dev(),
            in_memory: false,
            bytes: 0,
        }
    }

    /// Writes what a handle stands for.
    fn put(&mut self, file: &File, name: &[u8], depth: usize) -> io::Result<()> {
        let stat = file.metadata()?;
        let mut header = Header::new_gnu();
        header.set_mode(stat.mode() & 0o7777);
        header.set_uid(stat.uid().into());
        header.set_gid(stat.gid().into());
        header.set_mtime(u64::try_from(stat.mtime()).unwrap_or_default());
        header.set_size(0);
        let kind = FileType::from_raw_mode(stat.mode() as RawMode);
        if kind != FileType::Directory && stat.nlink() > 1 {
            if let Some(first) = self.linked.get(&(stat.dev(), stat.ino())).cloned() {
                header.set_entry_type(EntryType::Link);
                return self.write(header, name, &first, Vec::new(), io::empty());
            }
            self.linked.insert((stat.dev(), stat.ino()), name.to_vec());
        }
        let mut more = Vec::new();
        if stat.mtime() < 0 || stat.mtime_nsec() != 0 {
            let time = pax_time(stat.mtime(), stat.mtime_nsec());
            more.push(("mtime".to_owned(), time.into_bytes()));
        }
        match kind {
            FileType::Directory => {
                header.set_entry_type(EntryType::Directory);
                more.extend(attributes(&reopen(file, OFlags::RDONLY | OFlags::DIRECTORY)?)?);
                self.write(header, &[name, b"/"].concat(), b"", more, io::empty())?;
                self.dir(file, Some(name), depth)
            }
            FileType::RegularFile => {
                let content = reopen(file, OFlags::RDONLY | OFlags::NONBLOCK)?;
                more.extend(attributes(&content)?);
                let size = stat.len();
                header.set_size(size);
                self.bytes += size;
                self.write(header, name, b"", more, PaddedReader { file: content.into(), left: size })
            }
            FileType::Symlink => {
                header.set_entry_type(EntryType::Symlink);
                let target = read_link(file)?;
                self.write(header, name, target.as_bytes(), more, io::empty())
            }
            FileType::Fifo => {
                header.set_entry_type(EntryType::Fifo);
                self.write(header, name, b"", more, io::empty())
            }
            FileType::CharacterDevice | FileType::BlockDevice if !self.in_memory => {
                let block = kind == FileType::BlockDevice;
                header.set_entry_type(if block { EntryType::Block } else { EntryType::Char });
                header.set_device_major(major(stat.rdev() as Dev))?;
                header.set_device_minor(minor(stat.rdev() as Dev))?;
                self.write(header, name, b"", more, io::empty())
            }
            // A socket is useless without its process.
            _ => Ok(()),
        }
    }

    /// Writes what is in a directory, in the order of the names. `name` is the directory's own, if it has one.
    fn dir(&mut self, file: &File, name: Option<&[u8]>, depth: usize) -> io::Result<()> {
        let kind = file_system(file)?;
        if MADE_UP.contains(&kind) {
            return Ok(());
        }
        // The devices in a container's /dev are made at each start.
        let outside = self.in_memory;
        self.in_memory = kind == IN_MEMORY && file.metadata()?.dev() != self.device;
        if depth > DEPTH_MAX {
            let name =
                String::from_utf8_lossy(name.unwrap_or_default()).chars().take(100).collect::<String>();
            return Err(io::Error::other(format!(
                "more than {DEPTH_MAX} directories are inside each other: {name}..."
            )));
        }
        for entry in sorted_names(reopen(file, OFlags::RDONLY | OFlags::DIRECTORY)?)? {
            let inner = match open_handle(file, &entry) {
                // It was removed meanwhile.
                Err(Errno::NOENT) => continue,
                inner => File::from(inner?),
            };
            let whole = match name {
                Some(name) => [name, b"/", entry.to_bytes()].concat(),
                None => entry.to_bytes().to_vec(),
            };
            let named = |error: io::Error| match error.get_ref() {
                // The innermost name is enough.
                Some(_) => error,
                None => io::Error::new(error.kind(), format!("{}: {error}", String::from_utf8_lossy(&whole))),
            };
            self.put(&inner, &whole, depth + 1).map_err(named)?;
        }
        self.in_memory = outside;
        Ok(())
    }

    /// Writes an entry. What does not fit into the header goes into an extended one before it.
    fn write(
        &mut self,
        mut header: Header,
        name: &[u8],
        link: &[u8],
        mut more: Vec<(String, Vec<u8>)>,
        content: impl Read,
    ) -> io::Result<()> {
        for (key, text) in [("path", name), ("linkpath", link)] {
            if text.len() > NAME_BYTES {
                more.push((key.to_owned(), text.to_vec()));
            }
        }
        let fields = header.as_old_mut();
        for (field, text) in [(&mut fields.name, name), (&mut fields.linkname, link)] {
            field.iter_mut().zip(text).for_each(|(to, byte)| *to = *byte);
        }
        header.set_cksum();
        self.builder
            .append_pax_extensions(more.iter().map(|(key, value)| (key.as_str(), value.as_slice())))?;
        self.builder.append(&header, content)
    }
}

fn refuse_made_up(file: impl AsFd) -> io::Result<()> {
    if is_made_up(file)? {
        return Err(io::Error::other("the kernel makes it up while it is read, so it cannot be copied"));
    }
    Ok(())
}

/// Whether it is on one of the kernel's own file systems.
fn is_made_up(file: impl AsFd) -> io::Result<bool> {
    Ok(MADE_UP.contains(&file_system(file)?))
}

/// The attributes that belong to a file's content: its capabilities, and those of users.
fn attributes(file: &OwnedFd) -> io::Result<Vec<(String, Vec<u8>)>> {
    let xattrs = Xattrs::Open(file.as_fd());
    let record = |name: &CString| {
        let text =
            name.to_str().ok().filter(|name| *name == "security.capability" || name.starts_with("user."))?;
        Some((format!("SCHILY.xattr.{text}"), xattrs.get(name).ok()?))
    };
    Ok(xattrs.names()?.iter().filter_map(record).collect())
}

/// A time for a PAX record: seconds with a fraction. Before 1970 the nanoseconds still count upwards from the full second.
pub fn pax_time(seconds: i64, nanoseconds: i64) -> String {
    if seconds < 0 && nanoseconds > 0 {
        return format!("-{}.{:09}", (seconds + 1).unsigned_abs(), 1_000_000_000 - nanoseconds);
    }
    format!("{seconds}.{nanoseconds:09}")
}

/// As many bytes of a file as its entry has promised, whatever happens to the file meanwhile. Missing ones are zeros.
struct PaddedReader {
    file: File,
    left: u64,
}

impl Read for PaddedReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let wanted = buffer.len().min(usize::try_from(self.left).unwrap_or(usize::MAX));
        let part = buffer.get_mut(..wanted).unwrap_or_default();
        let count = match self.file.read(part)? {
            0 => {
                part.fill(0);
                wanted
            }
            count => count,
        };
        self.left -= count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_attributes_of_a_file_are_found() {
        let file = OwnedFd::from(tempfile::tempfile().unwrap());
        assert_eq!(attributes(&file).unwrap(), []);
        rustix::fs::fsetxattr(&file, "user.note", b"kept", rustix::fs::XattrFlags::empty()).unwrap();
        assert_eq!(attributes(&file).unwrap(), [("SCHILY.xattr.user.note".to_owned(), b"kept".to_vec())]);
    }
}
