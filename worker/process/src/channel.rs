//! Frames on a Unix socket: four bytes of length, which may carry files, and then JSON.

use std::io::{self, IoSlice, IoSliceMut, Read};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use rustix::io::retry_on_intr;
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage,
    SendFlags,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

const FRAME_BYTES: usize = 256 << 20;
const FILES: usize = 8;

pub fn limit_silence(stream: &UnixStream, time: Duration) -> io::Result<()> {
    stream.set_read_timeout(Some(time))?;
    stream.set_write_timeout(Some(time))
}

pub fn send(stream: &UnixStream, message: &impl Serialize, files: &[BorrowedFd<'_>]) -> io::Result<()> {
    let mut frame = vec![0; 4];
    serde_json::to_writer(&mut frame, message)?;
    let length = u32::try_from(frame.len() - 4).map_err(io::Error::other)?;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(FILES))];
    let mut extra = SendAncillaryBuffer::new(&mut space);
    if !files.is_empty() && !extra.push(SendAncillaryMessage::ScmRights(files)) {
        return Err(io::Error::other("too many files for one message"));
    }
    let mut rest = &frame[..];
    while !rest.is_empty() {
        let parts = [IoSlice::new(rest)];
        let sent = retry_on_intr(|| rustix::net::sendmsg(stream, &parts, &mut extra, SendFlags::NOSIGNAL))?;
        extra.clear();
        rest = &rest[sent..];
    }
    Ok(())
}

/// Fails with `InvalidData` if a whole frame came, but is not such a message.
pub fn receive<T: DeserializeOwned>(mut stream: &UnixStream) -> io::Result<(T, Vec<OwnedFd>)> {
    let mut length = [0; 4];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(FILES))];
    let mut extra = RecvAncillaryBuffer::new(&mut space);
    let first = retry_on_intr(|| {
        rustix::net::recvmsg(stream, &mut [IoSliceMut::new(&mut length)], &mut extra, RecvFlags::CMSG_CLOEXEC)
    })?;
    let mut files = Vec::new();
    for message in extra.drain() {
        if let RecvAncillaryMessage::ScmRights(some) = message {
            files.extend(some);
        }
    }
    stream.read_exact(&mut length[first.bytes..])?;
    let length = u32::from_be_bytes(length) as usize;
    if length > FRAME_BYTES {
        return Err(io::Error::other(format!("a message has {length} bytes, the limit is {FRAME_BYTES}")));
    }
    let mut text = vec![0; length];
    stream.read_exact(&mut text)?;
    let message = serde_json::from_slice(&text);
    Ok((message.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?, files))
}
