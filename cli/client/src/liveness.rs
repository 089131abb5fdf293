//! Ends all connections to a daemon that has stopped answering. A frozen one keeps them open, and its kernel answers
//! TCP's own probes.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};

/// How long a daemon may be silent before it is probed.
pub(crate) const PROBE_PERIOD: Duration = Duration::from_secs(5);

/// What the connections to one daemon share.
#[derive(Debug)]
pub(crate) struct Liveness {
    heard_at: Mutex<Instant>,
    gone: CancellationToken,
    /// What the connections fail with.
    error: &'static str,
}

impl Liveness {
    /// Calls `answers` whenever the daemon has been silent, as long as a connection is left. `leave` runs before the
    /// connections fail.
    pub(crate) fn start<F: Future<Output = bool> + Send>(
        error: &'static str,
        answers: impl Fn() -> F + Send + 'static,
        leave: impl FnOnce() + Send + 'static,
    ) -> Arc<Self> {
        let own =
            Arc::new(Self { heard_at: Mutex::new(Instant::now()), gone: CancellationToken::new(), error });
        let watched = Arc::downgrade(&own);
        tokio::spawn(async move {
            while let Some(heard_at) = watched.upgrade().map(|own| own.heard_at()) {
                sleep_until(heard_at + PROBE_PERIOD).await;
                let is_silent = |own: &Arc<Self>| own.heard_at() == heard_at;
                let Some(own) = watched.upgrade().filter(is_silent) else { continue };
                // A daemon that is too busy for a new connection may still send on the others.
                if !answers().await && is_silent(&own) {
                    leave();
                    return own.gone.cancel();
                }
                own.heard();
            }
        });
        own
    }

    pub(crate) fn is_gone(&self) -> bool {
        self.gone.is_cancelled()
    }

    fn heard_at(&self) -> Instant {
        *self.heard_at.lock()
    }

    fn heard(&self) {
        *self.heard_at.lock() = Instant::now();
    }
}

/// A connection that fails, instead of waiting, once its daemon is gone.
pub(crate) struct MonitoredStream<S> {
    stream: S,
    liveness: Arc<Liveness>,
    gone: Pin<Box<WaitForCancellationFutureOwned>>,
}

impl<S: Unpin> MonitoredStream<S> {
    pub(crate) fn new(stream: S, liveness: Arc<Liveness>) -> Self {
        liveness.heard();
        Self { stream, gone: Box::pin(liveness.gone.clone().cancelled_owned()), liveness }
    }

    fn poll<T>(
        &mut self,
        context: &mut Context<'_>,
        work: impl FnOnce(Pin<&mut S>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        match work(Pin::new(&mut self.stream), context) {
            Poll::Pending => self
                .gone
                .as_mut()
                .poll(context)
                .map(|()| Err(io::Error::new(io::ErrorKind::TimedOut, self.liveness.error))),
            ready => ready,
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for MonitoredStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = self.poll(context, |stream, context| stream.poll_read(context, buffer));
        if buffer.filled().len() > before {
            self.liveness.heard();
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for MonitoredStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll(context, |stream, context| stream.poll_write(context, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll(context, AsyncWrite::poll_flush)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll(context, AsyncWrite::poll_shutdown)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
    use tokio::time::sleep;

    use super::*;

    /// A manager that answers so many probes, and the count of all of them.
    fn answering(times: u32) -> (Arc<Liveness>, Arc<AtomicU32>) {
        let probes = Arc::new(AtomicU32::new(0));
        let counted = Arc::clone(&probes);
        let answers = move || {
            let is_answered = counted.fetch_add(1, Relaxed) < times;
            async move {
                sleep(Duration::from_secs(2)).await;
                is_answered
            }
        };
        (Liveness::start("it is gone", answers, || {}), probes)
    }

    #[tokio::test(start_paused = true)]
    async fn reads_and_writes_fail_at_the_first_probe_without_an_answer() {
        let (liveness, probes) = answering(3);
        let [(one, _open), (other, _unread)] = [duplex(1), duplex(1)];
        let [mut reading, mut writing] =
            [one, other].map(|it| MonitoredStream::new(it, Arc::clone(&liveness)));
        let (read, written) = tokio::join!(reading.read_u8(), writing.write_all(b"ab"));
        assert_eq!([read.unwrap_err().kind(), written.unwrap_err().kind()], [io::ErrorKind::TimedOut; 2]);
        assert_eq!(probes.load(Relaxed), 4);
    }

    #[tokio::test(start_paused = true)]
    async fn a_manager_that_sends_is_not_gone() {
        let ((liveness, probes), (own, mut manager)) = (answering(0), duplex(1));
        let mut own = MonitoredStream::new(own, Arc::clone(&liveness));
        for pause in [4, 4, 6, 4] {
            sleep(Duration::from_secs(pause)).await;
            manager.write_u8(1).await.unwrap();
            own.read_u8().await.unwrap();
        }
        assert_eq!((liveness.is_gone(), probes.load(Relaxed)), (false, 1));
        drop((own, liveness));
        sleep(PROBE_PERIOD * 9).await;
        assert_eq!(probes.load(Relaxed), 1, "without a connection, nobody probes");
    }
}
