//! The sockets on which the daemon serves its API.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use futures::{Stream, stream};
use nix::unistd::{Gid, chown};
use skep_node_base::error::DaemonError;
use tokio::net::UnixListener;
use tokio::sync::mpsc::Receiver;

use super::tls_ports;

/// The group whose members may use the socket, if the host has it.
const GROUP: &str = "skep";

/// The listening sockets. Their files are removed when this is dropped.
#[derive(Debug)]
pub(crate) struct Sockets {
    paths: Vec<PathBuf>,
}

impl Sockets {
    /// Listens on all of these addresses that are sockets, `unix:///path`. Only root and the group skep have access.
    pub(crate) fn listen(hosts: &[String]) -> Result<(Self, Vec<UnixListener>), DaemonError> {
        let mut own = Self { paths: Vec::new() };
        let mut listeners = Vec::new();
        for host in hosts.iter().filter(|host| !tls_ports::is_port(host)) {
            let path =
                host.strip_prefix("unix://").filter(|path| path.starts_with('/')).ok_or_else(|| {
                    DaemonError::Option(format!(
                        "'{host}' cannot be listened on: write unix:///path/to/skep.sock"
                    ))
                })?;
            listeners.push(listen(Path::new(path))?);
            own.paths.push(path.into());
        }
        Ok((own, listeners))
    }

    /// The first of them.
    pub(crate) fn first(&self) -> Option<&Path> {
        self.paths.first().map(PathBuf::as_path)
    }
}

/// The sockets on which containers reach the API, as they are created.
pub(crate) fn of_containers(
    listeners: Receiver<std::os::unix::net::UnixListener>,
) -> impl Stream<Item = UnixListener> {
    stream::unfold(listeners, |mut listeners| async {
        loop {
            let listener = listeners.recv().await?;
            match listener.set_nonblocking(true).and_then(|()| UnixListener::from_std(listener)) {
                Ok(listener) => return Some((listener, listeners)),
                Err(error) => tracing::warn!(%error, "containers cannot reach the API"),
            }
        }
    })
}

impl Drop for Sockets {
    fn drop(&mut self) {
        for path in &self.paths {
            if let Err(error) = fs::remove_file(path) {
                tracing::debug!(path = %path.display(), %error, "the socket was not removed");
            }
        }
    }
}

fn listen(path: &Path) -> Result<UnixListener, DaemonError> {
    let failed = || DaemonError::file("listen on", path);
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent).map_err(failed())?;
    }
    if path.exists() {
        // If nobody answers on it, it was left by a killed daemon.
        match UnixStream::connect(path) {
            Ok(_) => return Err(DaemonError::SocketInUse { path: path.to_owned() }),
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {
                fs::remove_file(path).map_err(failed())?;
            }
            Err(error) => return Err(failed()(error)),
        }
    }
    let listener = UnixListener::bind(path).map_err(failed())?;
    fs::set_permissions(path, Permissions::from_mode(0o660)).map_err(failed())?;
    if let Some(group) = group() {
        chown(path, None, Some(group)).map_err(|errno| failed()(errno.into()))?;
    }
    Ok(listener)
}

/// Read from the file, because the C library's function loads other libraries, which a static binary must not
/// do.
fn group() -> Option<Gid> {
    let groups = fs::read_to_string("/etc/group").ok()?;
    let line = groups.lines().find(|line| line.split(':').next() == Some(GROUP))?;
    line.split(':').nth(2)?.parse().ok().map(Gid::from_raw)
}
