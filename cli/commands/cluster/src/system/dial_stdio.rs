//! `skep system dial-stdio`, which clients on other hosts run over ssh. Docker's client does the same with `docker`.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

use clap::Args;
use skep_client::{Client, Failure};

/// How many bytes are copied at a time.
const PIECE_BYTES: usize = 64 * 1024;

/// Join standard input and output with the daemon's socket.
#[derive(Debug, Args)]
pub struct DialStdio {}

impl DialStdio {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = client.host().strip_prefix("unix://").ok_or_else(|| {
            Failure::Invalid(format!("only a socket of this host can be forwarded, not {}", client.host()))
        })?;
        let Ok(socket) = UnixStream::connect(path) else {
            // This says why.
            return client.ping().await;
        };
        // Not a thread of the runtime, which would wait for it at the end.
        let (done, joined) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || done.send(join(&socket)));
        let joined = tokio::select! {
            joined = joined => joined.unwrap_or_else(|error| Err(io::Error::other(error))),
            failure = client.until_daemon_hangs() => return Err(failure),
        };
        match joined {
            // The other side has gone.
            Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
            done => done.map_err(|error| Failure::operation("the connection was interrupted", error)),
        }
    }
}

/// Copies in both directions until the daemon has sent everything. The end of the input is passed on, and answers may
/// still follow it.
fn join(socket: &UnixStream) -> io::Result<()> {
    // Not through the standard library's own handles, whose buffers would hold pieces back.
    let mut input = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    let mut output = File::from(io::stdout().as_fd().try_clone_to_owned()?);
    let (mut sending, mut receiving) = (socket.try_clone()?, socket.try_clone()?);
    // A blocked read cannot be cancelled: this thread ends with the process.
    std::thread::spawn(move || {
        let _ = copy(&mut input, &mut sending);
        let _ = sending.shutdown(Shutdown::Write);
    });
    copy(&mut receiving, &mut output)
}

/// Copies until the end. `io::copy` would let the kernel do it with `splice`, which locks a pipe while it waits for a
/// socket, so that nobody can read from the pipe what has already arrived.
fn copy(from: &mut impl Read, to: &mut impl Write) -> io::Result<()> {
    let mut buffer = vec![0; PIECE_BYTES];
    loop {
        match from.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(length) => to.write_all(buffer.get(..length).unwrap_or_default())?,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}
