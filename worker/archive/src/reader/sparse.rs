//! Sparse files: the archive has only their parts with data, and a map that says where these belong. The formats are
//! those of GNU tar's manual, appendix "Sparse Formats": the old one in the header, and 0.0, 0.1 and 1.0 for PAX.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use tar::{GnuExtSparseHeader, GnuSparseHeader, Header};

/// Most numbers in a map, which is held in memory.
const NUMBERS_MAX: usize = 1 << 20;

/// The map of a sparse file.
#[derive(Debug, Default)]
pub(crate) struct Sparse {
    /// The file's size with its holes.
    length: Option<u64>,
    /// Offset and length of each part, in turn.
    numbers: Vec<u64>,
    /// Whether the map is at the start of the content, as in format 1.0.
    pub(super) in_content: bool,
    /// The file's real path. The header has a made-up one, for programs that do not know the format.
    pub(super) path: Option<Vec<u8>>,
}

impl Sparse {
    /// Writes the parts to their places in an empty file, and returns their size. Holes take no disk space.
    pub(crate) fn write(&self, content: &mut impl Read, mut file: &File) -> io::Result<u64> {
        let mut written = 0;
        for (offset, length) in self.parts() {
            file.seek(SeekFrom::Start(offset))?;
            written += io::copy(&mut content.take(length), &mut file)?;
        }
        file.set_len(self.length.unwrap_or_default())?;
        Ok(written)
    }

    /// Takes a PAX record. `key` is what follows `GNU.sparse.`.
    pub(super) fn set(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        match key {
            b"major" if number(value)? > 1 => return Err(invalid("its format is not known")),
            b"major" => self.in_content = number(value)? == 1,
            b"name" => self.path = Some(value.to_vec()),
            b"size" | b"realsize" => self.length = Some(number(value)?),
            b"offset" | b"numbytes" | b"map" => {
                for text in value.split(|byte| *byte == b',').filter(|text| !text.is_empty()) {
                    self.push(number(text)?)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Reads the map in a header of the old format. `next_block` reads the blocks in which it goes on.
    pub(super) fn of_header(
        header: &Header,
        mut next_block: impl FnMut(&mut [u8]) -> io::Result<()>,
    ) -> io::Result<Self> {
        let header = header.as_gnu().ok_or_else(|| invalid("its header is not in GNU's format"))?;
        let mut map = Self { length: Some(header.real_size()?), ..Self::default() };
        map.extend(&header.sparse)?;
        let mut goes_on = header.is_extended();
        while goes_on {
            let mut block = GnuExtSparseHeader::new();
            next_block(block.as_mut_bytes())?;
            map.extend(block.sparse())?;
            goes_on = block.is_extended();
        }
        Ok(map)
    }

    /// Reads the map of format 1.0: lines with the number of parts and their numbers, padded to whole blocks.
    pub(super) fn read_map(&mut self, content: &mut impl Read) -> io::Result<()> {
        let (mut block, mut line, mut wanted) = ([0; 512], Vec::new(), None);
        loop {
            content.read_exact(&mut block).map_err(|error| invalid(&format!("no complete map: {error}")))?;
            for byte in block {
                // No number has more digits, so a longer line is an error.
                if byte != b'\n' && line.len() < 20 {
                    line.push(byte);
                    continue;
                }
                let value = number(if byte == b'\n' { &line } else { &[] })?;
                line.clear();
                match wanted {
                    None => wanted = Some(value.saturating_mul(2)),
                    Some(_) => self.push(value)?,
                }
                if wanted == Some(self.numbers.len() as u64) {
                    return Ok(());
                }
            }
        }
    }

    /// Checks that the parts are in order, lie inside the file, and have `stored` bytes together.
    pub(super) fn check(&self, stored: u64) -> io::Result<()> {
        let add = |(end, sum): (u64, u64), (offset, length): (u64, u64)| {
            Some((offset.checked_add(length).filter(|_| offset >= end)?, sum.checked_add(length)?))
        };
        match (self.parts().try_fold((0, 0), add), self.length) {
            (Some((end, sum)), Some(length))
                if end <= length && sum == stored && self.numbers.len().is_multiple_of(2) =>
            {
                Ok(())
            }
            _ => Err(invalid("its map does not match its size")),
        }
    }

    fn parts(&self) -> impl Iterator<Item = (u64, u64)> {
        self.numbers.as_chunks::<2>().0.iter().map(|[offset, length]| (*offset, *length))
    }

    fn extend(&mut self, parts: &[GnuSparseHeader]) -> io::Result<()> {
        parts.iter().filter(|part| !part.is_empty()).try_for_each(|part| {
            self.push(part.offset()?)?;
            self.push(part.length()?)
        })
    }

    fn push(&mut self, number: u64) -> io::Result<()> {
        if self.numbers.len() == NUMBERS_MAX {
            return Err(invalid("it has too many holes"));
        }
        self.numbers.push(number);
        Ok(())
    }
}

fn number(text: &[u8]) -> io::Result<u64> {
    let parsed = str::from_utf8(text).ok().and_then(|text| text.parse().ok());
    parsed.ok_or_else(|| invalid("its map has something other than numbers"))
}

fn invalid(error: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("a sparse file cannot be read: {error}"))
}
