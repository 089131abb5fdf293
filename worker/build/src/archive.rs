//! Unpacks tar archives for `ADD`.

use std::cell::Cell;
use std::fs::File;
use std::io::{BufReader, Cursor, Read};
use std::path::{Component, Path, PathBuf};

use tar::{EntryType, Header};

use crate::entry::Look;
use crate::layer::Layer;
use crate::{BuildError, attributes};

/// Most bytes before an entry's content. The tar crate holds its long names, attributes and map of holes in memory.
const HEADER_BYTES_MAX: usize = 4 << 20;

/// Opens a file if it is a tar archive, plain or compressed. What can't be read as one is a file like others.
pub(crate) fn open(path: &Path) -> Result<Option<Box<dyn Read>>, BuildError> {
    let file = File::open(path).map_err(BuildError::file("read", path))?;
    let Ok(mut content) = skep_compression::open(file) else { return Ok(None) };
    let mut start = Vec::with_capacity(512);
    let is_archive = content.by_ref().take(512).read_to_end(&mut start).is_ok() && is_header(&start);
    Ok(is_archive.then(|| Box::new(Cursor::new(start).chain(content)) as Box<dyn Read>))
}

/// Whether a block has the checksum of a tar header.
fn is_header(block: &[u8]) -> bool {
    let Ok(block) = <&[u8; 512]>::try_from(block) else { return false };
    let outside = |index: &usize| !(148..156).contains(index);
    let sum: u32 =
        block.iter().enumerate().filter(|(index, _)| outside(index)).map(|(_, byte)| u32::from(*byte)).sum();
    Header::from_byte_slice(block).cksum().is_ok_and(|expected| expected == sum + 8 * u32::from(b' '))
}

/// Writes what an archive holds below a directory. Owners stay unless `owner` is given.
pub(crate) fn unpack(
    path: &Path,
    content: impl Read,
    dir: &Path,
    owner: Option<(u32, u32)>,
    layer: &mut Layer,
) -> Result<(), BuildError> {
    let wrong = || BuildError::file("unpack", path);
    let left = Cell::new(HEADER_BYTES_MAX);
    let mut archive =
        tar::Archive::new(Limited { source: BufReader::with_capacity(1 << 18, content), left: &left });
    layer.dir(dir, Look::new(0o755, owner.unwrap_or_default()), false)?;
    for entry in archive.entries().map_err(wrong())? {
        let mut entry = entry.map_err(wrong())?;
        left.set(usize::MAX);
        let name = inside(&entry.path().map_err(wrong())?)?;
        let place = dir.join(&name);
        let look = look(entry.header(), owner).map_err(wrong())?;
        let link = entry.link_name().map_err(wrong())?.map(std::borrow::Cow::into_owned);
        match (entry.header().entry_type(), link) {
            _ if name.as_os_str().is_empty() => {}
            (EntryType::Directory, _) => drop(layer.dir(&place, look, true)?),
            (EntryType::Symlink, Some(link)) => layer.link(&place, EntryType::Symlink, &link, look)?,
            (EntryType::Link, Some(link)) => {
                layer.link(&place, EntryType::Link, &dir.join(inside(&link)?), look)?;
            }
            (EntryType::Char | EntryType::Block | EntryType::Fifo, _) => {
                let header = entry.header().clone();
                layer.device(&place, &header, look)?;
            }
            (EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse, _) => {
                let size = entry.size();
                layer.describe(attributes::of_entry(&mut entry));
                layer.file(&place, look, size, &mut entry)?;
            }
            _ => {}
        }
        // Content that was not needed counts too, since it is skipped on the way to the next entry.
        left.set(HEADER_BYTES_MAX);
    }
    Ok(())
}

/// Fails after `left` bytes.
struct Limited<'a, R> {
    source: R,
    left: &'a Cell<usize>,
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let count = self.source.read(buffer)?;
        let too_long = || {
            std::io::Error::other(format!("an entry's header has more than {} MiB", HEADER_BYTES_MAX >> 20))
        };
        self.left.set(self.left.get().checked_sub(count).ok_or_else(too_long)?);
        Ok(count)
    }
}

fn look(header: &Header, owner: Option<(u32, u32)>) -> std::io::Result<Look> {
    let number = |value: u64| u32::try_from(value).unwrap_or(u32::MAX);
    let (uid, gid) = match owner {
        Some(owner) => owner,
        None => (number(header.uid()?), number(header.gid()?)),
    };
    Ok(Look { mode: header.mode()? & 0o7777, uid, gid, time: header.mtime()? })
}

/// The path without a root or dots at its start.
fn inside(path: &Path) -> Result<PathBuf, BuildError> {
    let mut clean = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => clean.push(name),
            Component::ParentDir => {
                let message =
                    format!("the archive has the path {}, which may lead out of it", path.display());
                return Err(BuildError::Refused(message));
            }
            _ => {}
        }
    }
    Ok(clean)
}
