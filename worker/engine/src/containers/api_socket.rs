//! The API socket for programs in containers, such as proxies that discover services by asking the engine.
//!
//! They mount `/var/run/docker.sock`. If the node has no Docker, that mount leads to our socket instead. The
//! keeper holds the socket while no daemon runs: a mount refers to a file, not to a path, so containers would
//! not see a new socket after a restart.

use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::{fs, io};

use parking_lot::Mutex;
use skep_model::{ContainerSpec, MountKind};
use skep_network::DescriptorStore;

use crate::error::EngineError;
use crate::keeper::descriptors::KeeperStore;
use crate::options::ApiListeners;

/// Name under which the keeper holds our socket.
const HELD_AS: &str = "api socket";

/// The socket that containers get instead of Docker's. It exists once the first one asks for it.
#[derive(Debug)]
pub(crate) struct ApiSocket {
    path: PathBuf,
    store: KeeperStore,
    listeners: ApiListeners,
    /// Held while the socket is made.
    opening: Mutex<()>,
}

impl ApiSocket {
    pub(crate) fn new(exec_root: &Path, store: KeeperStore, listeners: ApiListeners) -> Self {
        Self { path: exec_root.join("docker.sock"), store, listeners, opening: Mutex::default() }
    }

    /// Returns the container's spec, with Docker's socket replaced by ours if the node has no Docker.
    ///
    /// # Errors
    /// When our socket cannot be created.
    pub(crate) fn offer(&self, mut spec: ContainerSpec) -> Result<ContainerSpec, EngineError> {
        for mount in &mut spec.mounts {
            if let MountKind::Bind { source, .. } = &mut mount.kind
                && skep_model::DOCKER_SOCKETS.contains(&source.as_str())
                && !Path::new(source.as_str()).exists()
            {
                self.open()?;
                *source = self.path.display().to_string();
            }
        }
        Ok(spec)
    }

    /// Creates the socket again for a container that is restarted, if it is gone: a reboot removes it.
    pub(crate) fn reopen(&self, sources: &[&str]) -> Result<(), EngineError> {
        let path = &self.path;
        if sources.iter().any(|source| Path::new(source) == path) { self.open() } else { Ok(()) }
    }

    /// Serves the API again on the socket that containers of a previous daemon have mounted.
    pub(crate) fn resume(&self) {
        let Some(held) = self.store.take(HELD_AS).and_then(|held| held.into_iter().next()) else { return };
        self.answer_on(UnixListener::from(held));
    }

    fn open(&self) -> Result<(), EngineError> {
        let path = &self.path;
        let _turn = self.opening.lock();
        if path.exists() {
            return Ok(());
        }
        let bind = || -> io::Result<UnixListener> {
            let listener = UnixListener::bind(path)?;
            fs::set_permissions(path, fs::Permissions::from_mode(0o660))?;
            Ok(listener)
        };
        let listener = bind().map_err(EngineError::file(format!("listen on {}", path.display())))?;
        let copy: io::Result<OwnedFd> = listener.as_fd().try_clone_to_owned();
        let copy = copy.map_err(EngineError::file("keep the API's socket"))?;
        self.store.hold(HELD_AS, vec![copy]);
        self.answer_on(listener);
        Ok(())
    }

    fn answer_on(&self, listener: UnixListener) {
        if self.listeners.try_send(listener).is_err() {
            tracing::warn!("the API does not answer on the containers' socket: the daemon is shutting down");
        }
    }

    pub(crate) fn close(&self) {
        // Usually it does not exist.
        let _ = fs::remove_file(&self.path);
    }
}
