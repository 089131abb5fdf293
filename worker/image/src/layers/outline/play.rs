//! Restores a layer's archive from its outline and its files.

use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::ops::Range;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;

use flate2::bufread::GzDecoder;
use skep_archive::{Root, open_file};

use super::piece::{BYTES, END, FILE};

const BUFFER_BYTES: usize = 256 * 1024;

/// Restores the archive of the layer that is unpacked in `directory`, or the part of it with these bytes. Files
/// outside that part are not read.
///
/// # Errors
/// When the outline or a file cannot be read, a file has become shorter, or `out` fails.
pub(crate) fn play(
    outline: impl Read,
    directory: &File,
    part: Range<u64>,
    out: &mut impl Write,
) -> io::Result<()> {
    let mut outline = BufReader::new(GzDecoder::new(BufReader::new(outline)));
    let mut root = Root::new(directory.as_fd());
    let mut buffer = vec![0; BUFFER_BYTES];
    let mut at = 0;
    while at < part.end {
        match u8::from_le_bytes(array(&mut outline)?) {
            BYTES => {
                let length = u64::from(u32::from_le_bytes(array(&mut outline)?));
                let (before, inside) = overlap(&part, at, length);
                take(&mut outline, before, &mut io::sink())?;
                take(&mut outline, inside, out)?;
                take(&mut outline, length - before - inside, &mut io::sink())?;
                at += length;
            }
            FILE => {
                let mut path = Vec::new();
                let length = u64::from(u32::from_le_bytes(array(&mut outline)?));
                outline.by_ref().take(length).read_to_end(&mut path)?;
                let (from, size) =
                    (u64::from_le_bytes(array(&mut outline)?), u64::from_le_bytes(array(&mut outline)?));
                let (before, inside) = overlap(&part, at, size);
                if inside > 0 {
                    let named = |error: io::Error| {
                        io::Error::new(error.kind(), format!("{}: {error}", String::from_utf8_lossy(&path)))
                    };
                    let file = open_file(&mut root, &path).map_err(named)?;
                    copy_part(&file, from + before, inside, &mut buffer, out).map_err(named)?;
                }
                at += size;
            }
            END => return Ok(()),
            _ => return Err(io::Error::new(io::ErrorKind::InvalidData, "the layer's outline is damaged")),
        }
    }
    Ok(())
}

/// How many of the `length` bytes from `at` on are before the part, and how many are in it.
fn overlap(part: &Range<u64>, at: u64, length: u64) -> (u64, u64) {
    let before = part.start.saturating_sub(at).min(length);
    let inside = part.end.saturating_sub(at).min(length).saturating_sub(before);
    (before, inside)
}

fn take(source: &mut impl Read, length: u64, out: &mut impl Write) -> io::Result<()> {
    if io::copy(&mut source.take(length), out)? == length {
        return Ok(());
    }
    Err(io::ErrorKind::UnexpectedEof.into())
}

fn copy_part(
    file: &File,
    mut at: u64,
    mut left: u64,
    buffer: &mut [u8],
    out: &mut impl Write,
) -> io::Result<()> {
    while left > 0 {
        let wanted = buffer.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        let count = file.read_at(buffer.get_mut(..wanted).unwrap_or_default(), at)?;
        if count == 0 {
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the file is shorter than it was"));
        }
        out.write_all(buffer.get(..count).unwrap_or_default())?;
        (at, left) = (at + count as u64, left - count as u64);
    }
    Ok(())
}

fn array<const COUNT: usize>(source: &mut impl Read) -> io::Result<[u8; COUNT]> {
    let mut bytes = [0; COUNT];
    source.read_exact(&mut bytes)?;
    Ok(bytes)
}
