//! Starts a proxy process.

use std::io;
use std::net::TcpListener;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::{Command, Stdio};
use std::sync::Arc;

use super::Options;
use super::directory::{CALL_TIME, Directory};
use crate::control::{Reply, Start, channel};
use crate::{Error, Table};

/// Returns when the process accepts connections.
pub(super) fn launch(
    options: &Options,
    directory: &Directory,
    generation: u64,
    listeners: &[TcpListener; 2],
    table: &Arc<Table>,
) -> Result<(), Error> {
    let start = || -> io::Result<Reply> {
        let control = directory.listen(generation)?;
        let logs = [directory.log("access.log")?, directory.log("access.log.1")?];
        let (ours, theirs) = UnixStream::pair()?;
        channel::limit_silence(&ours, CALL_TIME)?;
        // The child forks and ends at once. It gets no variables, which may hold the daemon's secrets.
        Command::new(&options.program)
            .args(&options.arguments)
            .env_clear()
            .current_dir("/")
            .stdin(OwnedFd::from(theirs))
            .stdout(Stdio::null())
            .stderr(directory.log("proxy.log")?)
            .status()?;
        // A full disk must not keep the proxy from serving.
        let bodies = directory
            .bodies(options.user)
            .inspect_err(
                |error| tracing::warn!(%error, "the proxy cannot buffer large bodies until it restarts"),
            )
            .ok();
        let mut files = vec![
            listeners[0].as_fd(),
            listeners[1].as_fd(),
            control.as_fd(),
            logs[0].as_fd(),
            logs[1].as_fd(),
        ];
        files.extend(bodies.as_ref().map(AsFd::as_fd));
        channel::send(&ours, &Start { identity: options.identity(), table: Arc::clone(table) }, &files)?;
        Ok(channel::receive(&ours)?.0)
    };
    let log = directory.path.join("proxy.log");
    let doing = format!("starting the proxy {} (see {})", options.program.display(), log.display());
    match start().map_err(Error::io(doing))? {
        Reply::Refused(reason) => Err(Error::Refused(reason)),
        _ => Ok(()),
    }
}
