//! Writes a layer's outline while its archive is read.

use std::io::{self, BufWriter, Read, Write};

use flate2::Compression;
use flate2::write::GzEncoder;

use super::piece::{BYTES, END, FILE};

/// Largest number of the archive's bytes in one piece.
const PIECE_BYTES: usize = 64 * 1024;

/// Passes an archive on to its reader, and writes its outline.
pub(crate) struct Recorder<R, W: Write> {
    source: R,
    outline: GzEncoder<BufWriter<W>>,
    piece: Vec<u8>,
    /// Number of bytes still to come that are stored in a file, not in the outline.
    in_file: u64,
}

impl<R: Read, W: Write> Recorder<R, W> {
    pub(crate) fn new(source: R, outline: W) -> Self {
        let outline = GzEncoder::new(BufWriter::new(outline), Compression::fast());
        Self { source, outline, piece: Vec::with_capacity(PIECE_BYTES), in_file: 0 }
    }

    /// Announces that the next `size` bytes are stored in the file with this path.
    pub(crate) fn leave_out(&mut self, path: &[u8], size: u64) -> io::Result<()> {
        self.flush_piece()?;
        self.outline.write_all(&[FILE])?;
        self.outline.write_all(&length(path)?)?;
        self.outline.write_all(path)?;
        self.outline.write_all(&0_u64.to_le_bytes())?;
        self.outline.write_all(&size.to_le_bytes())?;
        self.in_file = size;
        Ok(())
    }

    /// Reads the rest of the archive and completes the outline.
    pub(crate) fn finish(mut self) -> io::Result<R> {
        io::copy(&mut self, &mut io::sink())?;
        self.flush_piece()?;
        self.outline.write_all(&[END])?;
        self.outline.finish()?.flush()?;
        Ok(self.source)
    }

    fn flush_piece(&mut self) -> io::Result<()> {
        if !self.piece.is_empty() {
            self.outline.write_all(&[BYTES])?;
            self.outline.write_all(&length(&self.piece)?)?;
            self.outline.write_all(&self.piece)?;
            self.piece.clear();
        }
        Ok(())
    }
}

impl<R: Read, W: Write> Read for Recorder<R, W> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.in_file > 0 {
            let wanted = buffer.len().min(usize::try_from(self.in_file).unwrap_or(usize::MAX));
            let count = self.source.read(buffer.get_mut(..wanted).unwrap_or_default())?;
            self.in_file -= count as u64;
            return Ok(count);
        }
        let wanted = buffer.len().min(PIECE_BYTES);
        let count = self.source.read(buffer.get_mut(..wanted).unwrap_or_default())?;
        if self.piece.len() + count > PIECE_BYTES {
            self.flush_piece()?;
        }
        self.piece.extend_from_slice(buffer.get(..count).unwrap_or_default());
        Ok(count)
    }
}

fn length(bytes: &[u8]) -> io::Result<[u8; 4]> {
    let length = u32::try_from(bytes.len());
    length.map(u32::to_le_bytes).map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "a path is too long"))
}
