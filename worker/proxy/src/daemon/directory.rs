//! The directory with the control sockets, and calls through them.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::Error;
use crate::control::{Order, Reply, channel};

/// How long a process may be silent in a call. After that it is killed, so that another one can have its ports.
pub(super) const CALL_TIME: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Directory {
    pub(super) path: PathBuf,
    open: File,
}

impl Directory {
    pub(super) fn create(path: &Path) -> Result<Self, Error> {
        let create = || {
            DirBuilder::new().recursive(true).mode(0o700).create(path)?;
            fs::set_permissions(path, Permissions::from_mode(0o700))?;
            File::open(path)
        };
        let open = create().map_err(Error::io(format!("creating {}", path.display())))?;
        Ok(Self { path: path.to_owned(), open })
    }

    /// The generations that have a socket, in rising order. Some may have ended.
    pub(super) fn generations(&self) -> Result<Vec<u64>, Error> {
        let entries =
            fs::read_dir(&self.path).map_err(Error::io(format!("listing {}", self.path.display())))?;
        let number = |name: &str| name.strip_prefix("proxy-")?.strip_suffix(".sock")?.parse().ok();
        let mut found: Vec<u64> =
            entries.flatten().filter_map(|entry| number(entry.file_name().to_str()?)).collect();
        found.sort_unstable();
        Ok(found)
    }

    pub(super) fn listen(&self, generation: u64) -> io::Result<UnixListener> {
        let listener = UnixListener::bind(self.socket(generation))?;
        // It may be left from before a reboot.
        let _ = fs::remove_file(self.pid_file(generation));
        fs::set_permissions(self.socket(generation), Permissions::from_mode(0o600))?;
        Ok(listener)
    }

    /// Notes which process to kill if this generation hangs.
    pub(super) fn note_pid(&self, generation: u64, pid: u32) {
        let path = self.pid_file(generation);
        let written = File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
        if let Err(error) = written.and_then(|mut file| writeln!(file, "{pid}")) {
            tracing::warn!(%error, "the proxy would not be replaced if it hangs");
        }
    }

    /// Opens a file that only the owner can read, for appending.
    pub(super) fn log(&self, name: &str) -> io::Result<File> {
        File::options().read(true).append(true).create(true).mode(0o600).open(self.path.join(name))
    }

    /// Opens the one directory that the process may write to.
    pub(super) fn bodies(&self, user: u32) -> io::Result<File> {
        let path = self.path.join("bodies");
        DirBuilder::new().recursive(true).mode(0o700).create(&path)?;
        if rustix::process::geteuid().is_root() {
            std::os::unix::fs::chown(&path, Some(user), None)?;
        }
        File::open(path)
    }

    pub(super) fn call(&self, generation: u64, order: &Order) -> Result<Reply, Error> {
        self.converse(generation, order).map(|(reply, ..)| reply)
    }

    /// Like `call`, but also returns the files of the reply, and the connection.
    pub(super) fn converse(
        &self,
        generation: u64,
        order: &Order,
    ) -> Result<(Reply, Vec<OwnedFd>, UnixStream), Error> {
        let talk = || -> io::Result<_> {
            let stream = UnixStream::connect(self.socket(generation))?;
            channel::limit_silence(&stream, CALL_TIME)?;
            channel::send(&stream, order, &[])?;
            channel::receive(&stream).map(|(reply, files)| (reply, files, stream))
        };
        match talk() {
            Ok((Reply::Refused(reason), ..)) => Err(Error::Refused(reason)),
            Ok(all) => Ok(all),
            Err(error) => Err(match error.kind() {
                ErrorKind::ConnectionRefused => {
                    // The process has no right to remove its socket.
                    let _ = fs::remove_file(self.pid_file(generation));
                    let _ = fs::remove_file(self.socket(generation));
                    Error::Gone
                }
                ErrorKind::WouldBlock | ErrorKind::TimedOut if self.kill(generation).is_some() => Error::Gone,
                ErrorKind::NotFound | ErrorKind::UnexpectedEof => Error::Gone,
                ErrorKind::ConnectionReset | ErrorKind::BrokenPipe => Error::Gone,
                _ => Error::io(format!("calling the proxy in {}", self.path.display()))(error),
            }),
        }
    }

    /// Kills a process whose socket still takes connections. So it lives, and its id is not another's yet.
    fn kill(&self, generation: u64) -> Option<()> {
        let text = fs::read_to_string(self.pid_file(generation)).ok()?;
        let pid = text.strip_suffix('\n')?.parse().ok().filter(|pid| *pid > 1).and_then(Pid::from_raw)?;
        let mut waiting = UnixStream::connect(self.socket(generation)).ok()?;
        tracing::error!(%pid, "the proxy has not answered for {} s, and is killed", CALL_TIME.as_secs());
        kill_process(pid, Signal::KILL).ok()?;
        // The connection is reset when the process has ended.
        channel::limit_silence(&waiting, CALL_TIME).ok()?;
        let _ = waiting.read(&mut [0]);
        Some(())
    }

    fn pid_file(&self, generation: u64) -> PathBuf {
        self.path.join(format!("proxy-{generation}.pid"))
    }

    /// The path of a socket has at most 107 bytes, which the directory's own path may exceed.
    fn socket(&self, generation: u64) -> String {
        format!("/proc/self/fd/{}/proxy-{generation}.sock", self.open.as_raw_fd())
    }
}

pub(super) fn unexpected(reply: &Reply) -> Error {
    Error::Refused(format!("its reply {reply:?} does not fit the order"))
}
