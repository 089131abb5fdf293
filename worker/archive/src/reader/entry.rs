//! Decodes the header of a tar entry.

use std::io;

use tar::{EntryType, Header};

use super::pax::Pax;
use super::sparse::Sparse;

/// The type of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    File,
    Directory,
    Symlink,
    HardLink,
    Fifo,
    /// Device with major and minor number.
    Character(u32, u32),
    Block(u32, u32),
}

/// An entry's description. Its content follows in the stream.
#[derive(Debug)]
pub struct TarEntry {
    pub path: Vec<u8>,
    /// The target of a link.
    pub link: Vec<u8>,
    pub kind: EntryKind,
    /// Bytes of content in the stream.
    pub size: u64,
    /// For a sparse file, where the content belongs in it.
    pub(crate) sparse: Option<Sparse>,
    /// Permission bits, including set-id and sticky bits.
    pub(crate) mode: u32,
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    /// Seconds and nanoseconds since 1970.
    pub(crate) mtime: (i64, i64),
    pub(crate) xattrs: Vec<(Vec<u8>, Vec<u8>)>,
}

impl TarEntry {
    /// Whether it is a file with holes, whose content in the stream is only the parts between them.
    pub fn is_sparse(&self) -> bool {
        self.sparse.is_some()
    }

    /// Combines a header with the extended headers before it.
    pub(crate) fn new(header: &Header, mut pax: Pax) -> io::Result<Self> {
        let path = pax.sparse.as_mut().and_then(|sparse| sparse.path.take()).or(pax.path);
        let path = path.unwrap_or_else(|| header.path_bytes().into_owned());
        let wrong = |text: &str| {
            let text = format!("entry '{}': {text}", String::from_utf8_lossy(&path));
            io::Error::new(io::ErrorKind::InvalidData, text)
        };
        let old = header.as_old();
        let kind = kind(header, &path).ok_or_else(|| wrong("its type is not known"))?;
        let owner = |pax: Option<u64>, field: &[u8], read: io::Result<u64>| {
            let id = pax.map_or_else(|| number(field, read), Ok)?;
            // For the kernel, the largest number means "no change".
            let fitting = u32::try_from(id).ok().filter(|id| *id != u32::MAX);
            fitting.ok_or_else(|| wrong("its owner is not a number of 32 bits"))
        };
        let seconds = number(&old.mtime, header.mtime())?;
        let link = pax.link.or_else(|| header.link_name_bytes().map(|name| name.into_owned()));
        Ok(Self {
            size: if kind == EntryKind::File { size(header, pax.size)? } else { 0 },
            mode: u32::try_from(number(&old.mode, header.mode().map(u64::from))?).unwrap_or_default()
                & 0o7777,
            uid: owner(pax.uid, &old.uid, header.uid())?,
            gid: owner(pax.gid, &old.gid, header.gid())?,
            mtime: pax.mtime.unwrap_or((i64::try_from(seconds).unwrap_or_default(), 0)),
            link: link.unwrap_or_default(),
            xattrs: pax.xattrs,
            sparse: pax.sparse.filter(|_| kind == EntryKind::File),
            kind,
            path,
        })
    }
}

/// Number of bytes that follow a header with content.
pub(crate) fn size(header: &Header, pax: Option<u64>) -> io::Result<u64> {
    pax.map_or_else(|| number(&header.as_old().size, header.entry_size()), Ok)
}

fn kind(header: &Header, path: &[u8]) -> Option<EntryKind> {
    let device = || {
        let number = |read: io::Result<Option<u32>>| read.ok().flatten().unwrap_or_default();
        (number(header.device_major()), number(header.device_minor()))
    };
    Some(match header.entry_type() {
        // Old archives have no type for directories, but a slash at the end of the path.
        EntryType::Regular if path.ends_with(b"/") => EntryKind::Directory,
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => EntryKind::File,
        EntryType::Directory => EntryKind::Directory,
        EntryType::Symlink => EntryKind::Symlink,
        EntryType::Link => EntryKind::HardLink,
        EntryType::Fifo => EntryKind::Fifo,
        EntryType::Char => EntryKind::Character(device().0, device().1),
        EntryType::Block => EntryKind::Block(device().0, device().1),
        _ => return None,
    })
}

/// A number in the header. Some programs leave the field empty, which means 0.
fn number(field: &[u8], read: io::Result<u64>) -> io::Result<u64> {
    if field.iter().all(|byte| matches!(byte, 0 | b' ')) { Ok(0) } else { read }
}
