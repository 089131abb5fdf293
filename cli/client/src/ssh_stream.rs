//! The input and output of an ssh process as one connection.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout};

/// How the daemon's first answer begins. What comes before it is from the user's login, such as a greeting in `.bashrc`.
const ANSWER_BEGINS: &[u8] = b"HTTP/1.1 ";
const GREETING_BYTES_MAX: usize = 64 * 1024;

/// A session of ssh. The process ends when this is dropped.
pub(crate) struct SshStream {
    /// `None` after our side has said that it sends nothing more.
    input: Option<ChildStdin>,
    output: ChildStdout,
    /// Resolves to what ssh said, once it has ended.
    reported: BoxFuture<'static, String>,
    answered: bool,
    /// What was read in search of the first answer, and is not handed on yet.
    unread: Vec<u8>,
}

impl SshStream {
    pub(crate) fn new(mut ssh: Child) -> io::Result<Self> {
        let missing = || io::Error::other("ssh has no input or output");
        let (input, output) = (ssh.stdin.take(), ssh.stdout.take().ok_or_else(missing)?);
        let messages = ssh.stderr.take();
        let reported = async move { until_ended(async { ssh.wait().await }, messages).await.1 };
        Ok(Self { input, output, reported: reported.boxed(), answered: false, unread: Vec::new() })
    }

    fn poll_first_answer(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.answered {
            let mut bytes = [0; 4096];
            let mut piece = ReadBuf::new(&mut bytes);
            ready!(Pin::new(&mut self.output).poll_read(context, &mut piece))?;
            if piece.filled().is_empty() {
                // It ended before the daemon said anything: only ssh's own messages say why.
                let reported = ready!(self.reported.as_mut().poll(context));
                (self.answered, self.unread) = (true, Vec::new());
                return Poll::Ready(Err(failed(&reported)));
            }
            self.unread.extend_from_slice(piece.filled());
            if let Some(start) =
                self.unread.windows(ANSWER_BEGINS.len()).position(|bytes| bytes == ANSWER_BEGINS)
            {
                self.unread.drain(..start);
                self.answered = true;
            } else if self.unread.len() > GREETING_BYTES_MAX {
                return Poll::Ready(Err(io::Error::other(
                    "the login prints more than 64 KiB: see the user's .bashrc",
                )));
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncRead for SshStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if buffer.remaining() == 0 {
            return Poll::Ready(Ok(()));
        }
        ready!(self.poll_first_answer(context))?;
        if self.unread.is_empty() {
            return Pin::new(&mut self.output).poll_read(context, buffer);
        }
        let length = self.unread.len().min(buffer.remaining());
        buffer.put_slice(self.unread.drain(..length).as_slice());
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for SshStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match &mut self.input {
            // If ssh has ended, reading tells why.
            Some(input) => match ready!(Pin::new(input).poll_write(context, bytes)) {
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Poll::Ready(Ok(bytes.len())),
                written => Poll::Ready(written),
            },
            None => Poll::Ready(Err(io::ErrorKind::BrokenPipe.into())),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.input {
            Some(input) => Pin::new(input).poll_flush(context),
            None => Poll::Ready(Ok(())),
        }
    }

    /// Closes only this direction. The daemon may still answer.
    fn poll_shutdown(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.input = None;
        Poll::Ready(Ok(()))
    }
}

/// How long to read ssh's messages after it has ended. A process that it left behind may keep them open.
const LAST_WORDS: Duration = Duration::from_millis(100);

/// Waits for ssh, and reads its messages until then.
pub(crate) async fn until_ended<T>(
    ended: impl Future<Output = T>,
    messages: Option<ChildStderr>,
) -> (T, String) {
    let mut reported = Vec::new();
    let Some(mut messages) = messages else { return (ended.await, String::new()) };
    let ended = {
        let mut reading = std::pin::pin!(messages.read_to_end(&mut reported));
        let mut ended = std::pin::pin!(ended);
        tokio::select! {
            biased;
            ended = ended.as_mut() => {
                let _ = tokio::time::timeout(LAST_WORDS, reading).await;
                ended
            }
            _ = reading.as_mut() => ended.await,
        }
    };
    (ended, String::from_utf8_lossy(&reported).trim().replace("\r\n", "\n"))
}

/// The error for an ssh that ended without an answer of the daemon.
pub(crate) fn failed(reported: &str) -> io::Error {
    io::Error::other(match reported {
        "" => "ssh ended without a message: try \"ssh HOST skep version\"".to_owned(),
        reported if reported.contains("not found") && reported.contains("skep") => {
            format!(
                "{reported}\nInstall skep on that host, in a directory that its PATH has for commands over ssh"
            )
        }
        reported => reported.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn what_a_login_prints_is_skipped() {
        let mut shell = tokio::process::Command::new("sh");
        shell
            .args(["-c", "printf 'Welcome HT'; sleep 0.1; printf 'TP/1.1 200'"])
            .stdout(std::process::Stdio::piped());
        let mut answer = String::new();
        SshStream::new(shell.spawn().unwrap()).unwrap().read_to_string(&mut answer).await.unwrap();
        assert_eq!(answer, "HTTP/1.1 200");
    }
}
