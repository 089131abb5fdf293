//! Calls to the keeper process, and starting it.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use skep_keeper::client::{self, Client};
use skep_keeper::config::ContainerConfig;
use skep_keeper::keeper::Options;
use skep_keeper::{Error, Failure, FailureKind, Result};

use super::lease::Lease;
use crate::error::EngineError;

/// Timeout of a call. A container whose process starts slowly does not hold up the keeper.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a new daemon waits for the keeper to finish what an earlier one had asked for.
const RENEWED: Duration = Duration::from_secs(2);
const RENEWED_AGAIN: Duration = Duration::from_millis(20);
/// Idle connections kept for the next calls.
const CONNECTIONS_KEPT: usize = 8;

/// How to find and start this daemon's keeper.
#[derive(Clone, Debug)]
pub(crate) struct KeeperOptions {
    pub(crate) binary: PathBuf,
    pub(crate) directory: PathBuf,
    pub(crate) cgroup_parent: String,
}

/// Connections to the keeper.
#[derive(Debug)]
pub(crate) struct Keeper {
    options: KeeperOptions,
    idle: Mutex<Vec<Client>>,
    /// True once the keeper was stopped for good: none is started again.
    retired: AtomicBool,
    /// Held while the keeper is started, so that it is started only once.
    starting: Mutex<()>,
    /// True once the keeper has run this daemon's program. Held during the handover.
    is_renewed: Mutex<bool>,
    pub(crate) lease: Lease,
}

impl Keeper {
    /// Connects to the keeper, or starts it. One from before an upgrade then runs this daemon's program.
    pub(crate) async fn open(options: KeeperOptions) -> std::result::Result<Arc<Self>, EngineError> {
        let (idle, retired, starting) = (Mutex::default(), AtomicBool::new(false), Mutex::default());
        let keeper = Arc::new(Self {
            options,
            idle,
            retired,
            starting,
            is_renewed: Mutex::new(false),
            lease: Lease::new(),
        });
        let own = Arc::clone(&keeper);
        keeper.call(Client::list).await?;
        if let Err(error) = skep_runtime::spawn_blocking(move || own.ensure_renewed()).await? {
            tracing::error!(%error, "the keeper stays at its version; no container starts until it has handed over");
        }
        Ok(keeper)
    }

    /// Makes a call without blocking the async runtime.
    pub(crate) async fn call<T: Send + 'static>(
        self: &Arc<Self>,
        call: impl FnOnce(&mut Client) -> Result<T> + Send + 'static,
    ) -> std::result::Result<T, EngineError> {
        let keeper = Arc::clone(self);
        let called = skep_runtime::spawn_blocking(move || keeper.blocking(call));
        Ok(called.await??)
    }

    /// Makes a call; starts the keeper if none runs.
    pub(crate) fn blocking<T>(&self, call: impl FnOnce(&mut Client) -> Result<T>) -> Result<T> {
        let idle = self.idle().pop();
        let mut client = match idle {
            Some(client) => client,
            None => self.connect()?,
        };
        let result = call(&mut client);
        // After a transport error, the next answer on the connection could belong to an earlier call, so the
        // connection is closed.
        if matches!(&result, Ok(_) | Err(Error::Refused(_))) {
            let mut idle = self.idle();
            if idle.len() < CONNECTIONS_KEPT {
                idle.push(client);
            }
        } else {
            self.idle().clear();
        }
        result
    }

    /// Creates a container, and returns the id of its process. Only a keeper of this version is sure to apply all its
    /// settings, so one that has not handed over is asked again first. Blocks.
    pub(crate) fn create(&self, config: &ContainerConfig) -> Result<i32> {
        if let Err(error) = self.ensure_renewed() {
            let message = format!(
                "no container can start on this node, because the process that holds its containers (skep keeper) cannot \
                 switch to the daemon's version: {error}. Running containers are not affected. If this lasts, reboot the host"
            );
            return Err(Failure::new(FailureKind::System, message).into());
        }
        self.blocking(|client| client.create(config))
    }

    fn ensure_renewed(&self) -> Result<()> {
        let mut is_renewed = self.is_renewed.lock();
        if !*is_renewed {
            self.renew()?;
            *is_renewed = true;
        }
        Ok(())
    }

    /// Makes a keeper from before an upgrade run this daemon's program. Containers keep running, also if it fails.
    fn renew(&self) -> Result<()> {
        self.blocking(Client::list)?;
        if self.is_current() {
            return Ok(());
        }
        // The program's file may have been replaced again since this daemon was started.
        let own = PathBuf::from(format!("/proc/{}/exe", std::process::id()));
        let deadline = Instant::now() + RENEWED;
        loop {
            match self.blocking(|client| client.upgrade(&own)) {
                Err(Error::Refused(failure))
                    if failure.kind == FailureKind::WrongState && Instant::now() < deadline =>
                {
                    std::thread::sleep(RENEWED_AGAIN);
                }
                Err(error) => return Err(error),
                Ok(()) => {
                    // The handover has closed all other connections.
                    self.idle().clear();
                    tracing::info!("the keeper runs this version now");
                    return Ok(());
                }
            }
        }
    }

    /// Whether the keeper is known to run the same program as this daemon.
    fn is_current(&self) -> bool {
        let Some(keeper) = self.idle().last().map(Client::keeper_pid) else { return false };
        let program = |process: &str| {
            let file = fs::metadata(format!("/proc/{process}/exe")).ok()?;
            Some((file.dev(), file.ino()))
        };
        program("self").is_some_and(|own| program(&keeper.to_string()) == Some(own))
    }

    /// Opens a new connection; starts the keeper if none runs.
    pub(crate) fn connect(&self) -> Result<Client> {
        let socket = self.socket();
        if let Ok(client) = Client::connect(&socket, CALL_TIMEOUT) {
            return Ok(client);
        }
        if self.is_retired() {
            return Err(Error::Protocol("the keeper was stopped with all of its containers".into()));
        }
        let _starting = self.starting.lock();
        let options = Options {
            socket: socket.clone(),
            pid_file: Some(self.options.directory.join("keeper.pid")),
            cgroup_parents: vec![self.options.cgroup_parent.clone()],
        };
        let args = std::iter::once("keeper".into()).chain(options.to_args());
        let log = self.options.directory.join("keeper.log");
        client::spawn(&self.options.binary, args, &socket, Some(&log), CALL_TIMEOUT)
    }

    /// Stops the keeper and the containers that it still has, for good.
    pub(crate) async fn retire(self: &Arc<Self>) -> std::result::Result<(), EngineError> {
        self.retired.store(true, Ordering::Relaxed);
        let socket = self.socket();
        let ended = skep_runtime::spawn_blocking(move || match Client::connect(&socket, CALL_TIMEOUT) {
            Ok(mut client) => client.shutdown(true),
            Err(error @ Error::Version { .. }) => Err(error),
            // No keeper runs.
            Err(_) => Ok(()),
        });
        Ok(ended.await??)
    }

    /// Whether the keeper was stopped for good.
    pub(crate) fn is_retired(&self) -> bool {
        self.retired.load(Ordering::Relaxed)
    }

    fn socket(&self) -> PathBuf {
        self.options.directory.join("keeper.sock")
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Client>> {
        self.idle.lock()
    }
}

/// Treats a container that does not exist as removed.
pub(crate) fn ignore_missing(
    result: std::result::Result<(), EngineError>,
) -> std::result::Result<(), EngineError> {
    match result {
        Err(EngineError::Keeper(skep_keeper::Error::Refused(failure)))
            if failure.kind == skep_keeper::FailureKind::NotFound =>
        {
            Ok(())
        }
        other => other,
    }
}
