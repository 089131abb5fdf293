//! Reads and writes the content of files that may have holes.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

use rustix::fs::{FallocateFlags, SeekFrom, fallocate, seek};
use rustix::io::Errno;
use skep_files::{PAGE_BYTES, page_padding};

use super::Writers;
use crate::Result;

/// How much is read at once. It fits into a CPU's cache.
pub(crate) const CHUNK_BYTES: u64 = 256 << 10;
/// A thread pays from this many chunks on.
const THREAD_CHUNKS_MIN: usize = 16;

/// The parts of a file below `size` that are not holes, widened to multiples of `unit`.
pub(crate) fn extents(file: &File, size: u64, unit: u64) -> io::Result<Vec<Range<u64>>> {
    let (mut extents, mut at) = (Vec::<Range<u64>>::new(), 0);
    while at < size
        && let Some(start) = next_data(file, at)?.filter(|start| *start < size)
    {
        let end = match seek(file, SeekFrom::Hole(start)) {
            // It was truncated meanwhile.
            Err(Errno::NXIO) => break,
            end => end?,
        };
        at = end.max(start + 1).min(size).next_multiple_of(unit).min(size);
        match extents.last_mut() {
            Some(last) if last.end == start - start % unit => last.end = at,
            _ => extents.push(start - start % unit..at),
        }
    }
    Ok(extents)
}

/// The first offset from `at` on that is not in a hole.
pub(crate) fn next_data(file: &File, at: u64) -> io::Result<Option<u64>> {
    match seek(file, SeekFrom::Data(at)) {
        Err(Errno::NXIO) => Ok(None),
        start => Ok(Some(start?)),
    }
}

/// Cuts extents at the multiples of [`CHUNK_BYTES`], so that no cut goes through a block.
pub(crate) fn chunks(extents: &[Range<u64>]) -> Vec<Range<u64>> {
    extents.iter().flat_map(|extent| cut(extent, CHUNK_BYTES)).collect()
}

/// Cuts a range at the multiples of `unit`.
pub(crate) fn cut(range: &Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    let numbers = range.start / unit..range.end.div_ceil(unit);
    numbers.map(move |number| range.start.max(number * unit)..range.end.min((number + 1) * unit))
}

/// Reads a range into a buffer. What lies beyond the end, because the file has shrunk, reads as zeros.
pub(crate) fn read<'a>(file: &File, range: &Range<u64>, buffer: &'a mut Vec<u8>) -> io::Result<&'a [u8]> {
    let (length, mut done) = ((range.end - range.start) as usize, 0);
    if buffer.len() < length + PAGE_BYTES {
        *buffer = vec![0; length + PAGE_BYTES];
    }
    let start = page_padding(buffer, range.start);
    let buffer = &mut buffer[start..];
    while done < length {
        match file.read_at(&mut buffer[done..length], range.start + done as u64) {
            Ok(0) => break,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            count => done += count?,
        }
    }
    buffer[done..length].fill(0);
    Ok(&buffer[..length])
}

pub(crate) fn punch_hole(file: &File, range: Range<u64>) -> io::Result<()> {
    let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
    Ok(fallocate(file, flags, range.start, range.end - range.start)?)
}

/// Works on consecutive shares of the chunks, and returns the results in order. While the writers wait, it uses all cores.
pub(crate) fn in_shares<Chunk: Sync, T: Send>(
    chunks: &[Chunk],
    writers: Writers,
    work: impl Fn(&[Chunk]) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    let useful = chunks.len() / THREAD_CHUNKS_MIN;
    if writers == Writers::Live || useful < 2 {
        return Ok(vec![work(chunks)?]);
    }
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(useful);
    std::thread::scope(|scope| {
        let work = &work;
        let start = |share| (share, std::thread::Builder::new().spawn_scoped(scope, move || work(share)));
        let started: Vec<_> = chunks.chunks(chunks.len().div_ceil(threads)).map(start).collect();
        let results = started.into_iter().map(|(share, thread)| match thread {
            Ok(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
            Err(_) => work(share),
        });
        results.collect()
    })
}
