//! Finds out the digest and the outline of a layer that no archive brought.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read};
use std::path::Path;

use skep_archive::{TarReader, has_file};

use super::{Recorder, write_plain};
use crate::Error;
use crate::description::digest::Hashing;
use crate::layers::extract::Unpacked;

const BUFFER_BYTES: usize = 256 * 1024;

/// Reads a directory as if it had been unpacked from the archive that [`write_plain`] makes of it, and writes the outline
/// to a new file.
pub(crate) fn measure(dir: &Path, outline: &Path) -> Result<Unpacked, Error> {
    let failed = || Error::file(format!("read {}", dir.display()));
    let outline = File::create(outline).map_err(Error::file(format!("create {}", outline.display())))?;
    let (reader, writer) = io::pipe().map_err(failed())?;
    let (measured, written) = std::thread::scope(|scope| {
        let writing = scope.spawn(move || write_plain(dir, BufWriter::with_capacity(BUFFER_BYTES, writer)));
        (read(BufReader::with_capacity(BUFFER_BYTES, reader), outline), writing.join())
    });
    match written {
        // A broken pipe means that the other end failed, which says why.
        Ok(Err(error)) if error.kind() != io::ErrorKind::BrokenPipe => Err(failed()(error)),
        _ => measured.map_err(failed()),
    }
}

fn read(archive: impl Read, outline: File) -> io::Result<Unpacked> {
    let mut tar_reader = TarReader::new(Recorder::new(Hashing::new(archive), outline));
    let mut bytes = 0;
    while let Some(entry) = tar_reader.next_entry()? {
        if has_file(&entry) {
            tar_reader.source().leave_out(&entry.path, entry.size)?;
            bytes += entry.size;
        }
    }
    let (diff_id, archive_bytes) = tar_reader.into_source().finish()?.finish()?;
    Ok(Unpacked { diff_id, bytes, archive_bytes, playable: true, implied: Vec::new() })
}
