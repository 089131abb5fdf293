//! Reads a request's whole body, so that a slow client occupies no worker of a task.

use std::fs::File;
use std::future::poll_fn;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};

use http::{HeaderMap, StatusCode, header};
use rustix::fs::{AtFlags, Mode, OFlags};
use tokio::time::timeout;

use super::visit::{RequestContext, Stop};
use super::{BodyChunk, Broken, Length, LocalResponse, Response, Source};
use crate::{Forward, limits};

/// The directory for large bodies. Their files have no names, so they go with their requests or the process.
pub(crate) struct BodyStore {
    directory: Option<OwnedFd>,
    bytes: AtomicU64,
    files_made: AtomicU64,
}

/// The start of a body is in the file, and its end in memory.
pub(super) struct BufferedBody {
    store: Arc<BodyStore>,
    file: Option<File>,
    in_file: u64,
    read: u64,
    end: Vec<u8>,
}

impl RequestContext<'_> {
    /// Gives the request the length of its body. Trailers are dropped.
    pub(super) async fn buffer(&mut self, forward: &Forward) -> Result<(), Stop> {
        let limit = forward.max_body.unwrap_or(limits::BUFFER_BYTES).min(limits::BUFFERS_BYTES);
        if matches!(self.request.length, Length::Known(length) if length > limit) {
            return Err(LocalResponse::too_large().into());
        }
        let silence = forward.response_timeout.unwrap_or(limits::RESPONSE_TIME);
        let timed_out = |_| LocalResponse::text(StatusCode::REQUEST_TIMEOUT, "the request's body timed out");
        if self.request.fields.remove(header::EXPECT).is_some() {
            self.client.inform(Response::new(StatusCode::CONTINUE, HeaderMap::new(), Length::Absent));
            let flushed = timeout(silence, poll_fn(|context| self.client.side().poll_flush(context)));
            flushed.await.map_err(timed_out)?.map_err(|_| Stop::Abort)?;
        }
        let store = Arc::clone(&self.peer.thread.shared.bodies);
        let mut body = BufferedBody { store, file: None, in_file: 0, read: 0, end: Vec::new() };
        loop {
            let piece = timeout(silence, poll_fn(|context| self.client.side().poll_piece(context)));
            let piece = piece.await.map_err(timed_out)?.map_err(Stop::of_upload)?;
            if let BodyChunk::More(bytes) | BodyChunk::Last(bytes) = &piece {
                if body.length() + bytes.len() as u64 > limit {
                    return Err(LocalResponse::too_large().into());
                }
                body.add(bytes).map_err(|error| {
                    LocalResponse::text(
                        StatusCode::SERVICE_UNAVAILABLE,
                        &format!("the body cannot be buffered: {error}"),
                    )
                })?;
            }
            if !matches!(piece, BodyChunk::More(_)) {
                (self.request.length, self.buffered) = (Length::Known(body.length()), Some(Box::new(body)));
                return Ok(());
            }
        }
    }
}

impl BodyStore {
    pub(crate) fn new(directory: Option<OwnedFd>) -> Self {
        Self { directory, bytes: AtomicU64::new(0), files_made: AtomicU64::new(0) }
    }

    fn file(&self) -> io::Result<File> {
        let directory =
            self.directory.as_ref().ok_or_else(|| io::Error::other("the proxy has no directory for it"))?;
        let name = format!("{}-{}", std::process::id(), self.files_made.fetch_add(1, Relaxed));
        let flags = OFlags::RDWR | OFlags::CREATE | OFlags::TRUNC | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let file = rustix::fs::openat(directory, &name, flags, Mode::RUSR | Mode::WUSR)?;
        rustix::fs::unlinkat(directory, &name, AtFlags::empty())?;
        Ok(file.into())
    }
}

impl BufferedBody {
    fn length(&self) -> u64 {
        self.in_file + self.end.len() as u64
    }

    /// Nothing is synced, so a write only copies to the page cache, and the thread does not wait for the disk.
    fn add(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.end.extend_from_slice(bytes);
        if self.end.len() <= limits::BUFFER_MEMORY_BYTES {
            return Ok(());
        }
        let file = self.file.take().map_or_else(|| self.store.file(), Ok)?;
        let (part, at) = (std::mem::take(&mut self.end), self.in_file);
        self.in_file += part.len() as u64;
        let all = self.store.bytes.fetch_add(part.len() as u64, Relaxed) + part.len() as u64;
        let disk = rustix::fs::fstatvfs(&file)?;
        if all > limits::BUFFERS_BYTES
            || disk.f_bavail.saturating_mul(disk.f_frsize) < limits::BUFFERS_DISK_RESERVE
        {
            return Err(io::Error::other("this node has no room for it now"));
        }
        self.file.insert(file).write_all_at(&part, at)
    }
}

impl Source for BufferedBody {
    fn poll_piece(&mut self, _: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>> {
        let Some(file) = self.file.as_ref().filter(|_| self.read < self.in_file) else {
            return Poll::Ready(Ok(BodyChunk::Last(std::mem::take(&mut self.end).into())));
        };
        let mut part = vec![0; (self.in_file - self.read).min(limits::READ_BYTES as u64) as usize];
        file.read_exact_at(&mut part, self.read).map_err(|_| Broken::Closed)?;
        self.read += part.len() as u64;
        Poll::Ready(Ok(BodyChunk::More(part.into())))
    }
}

impl Drop for BufferedBody {
    fn drop(&mut self) {
        self.store.bytes.fetch_sub(self.in_file, Relaxed);
    }
}
