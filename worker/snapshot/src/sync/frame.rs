//! Frames of streams and journals: a length, a value in postcard's format, and raw bytes.

use std::io::{self, Read};

use serde::Serialize;
use serde::de::DeserializeOwned;

const FRAME_BYTES_MAX: usize = 4 << 20;

/// Appends a frame.
pub(crate) fn write(out: &mut Vec<u8>, value: &impl Serialize, bytes: &[u8]) -> io::Result<()> {
    let head = postcard::to_stdvec(value).map_err(io::Error::other)?;
    out.extend_from_slice(&(checked(head.len() + bytes.len())? as u32).to_le_bytes());
    out.extend_from_slice(&head);
    out.extend_from_slice(bytes);
    Ok(())
}

/// Reads a frame into a buffer, and returns its value and where its raw bytes begin.
pub(crate) fn read<T: DeserializeOwned>(
    from: &mut impl Read,
    buffer: &mut Vec<u8>,
) -> io::Result<(T, usize)> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    buffer.resize(checked(u32::from_le_bytes(length) as usize)?, 0);
    from.read_exact(buffer)?;
    let (value, rest) = postcard::take_from_bytes(buffer)
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok((value, buffer.len() - rest.len()))
}

fn checked(length: usize) -> io::Result<usize> {
    match length <= FRAME_BYTES_MAX {
        true => Ok(length),
        false => Err(io::Error::new(io::ErrorKind::InvalidData, "a message is too long")),
    }
}
