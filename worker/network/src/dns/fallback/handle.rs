//! The daemon's side: runs the process while there are containers, and keeps it informed.

use std::collections::BTreeMap;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, Weak, mpsc};
use std::time::{Duration, Instant};
use std::{fs, io};

use parking_lot::Mutex;
use skep_process::channel;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::DNS_ARGUMENT;
use super::messages::{Message, SentZone};
use crate::DescriptorStore;
use crate::dns::server::Server;
use crate::dns::{Directory, RunningServer, held_name};

const PERIOD: Duration = Duration::from_secs(1);
/// How long the process may leave a message unread, and how long its successor then waits.
const PATIENCE: Duration = Duration::from_secs(5);
/// The process's lifeline is kept like the sockets of a container with this id. The next daemon finds no such container, and drops
/// them just before it answers queries itself. An older version does that too, so no process with old names outlives a downgrade.
const ID: &str = "fallback";

/// By container. They are weak, because the sockets keep its namespace alive.
type Servers = BTreeMap<String, Weak<Server>>;

/// Dropping this leaves the process running.
#[derive(Debug)]
pub(crate) struct Fallback {
    /// None once the network is closed.
    feeder: Arc<Mutex<Option<Feeder>>>,
    ticking: JoinHandle<()>,
}

impl Fallback {
    /// `remembered` is the directory with a file for each attached container.
    pub(crate) fn start(
        remembered: PathBuf,
        descriptors: Arc<dyn DescriptorStore>,
        directory: Arc<Directory>,
        served: Arc<Mutex<BTreeMap<String, RunningServer>>>,
    ) -> io::Result<Self> {
        let tables = directory.tables();
        let feeder = Feeder {
            remembered,
            descriptors,
            directory,
            tables,
            process: None,
            sent: Servers::new(),
            failed_at: None,
        };
        let feeder = Arc::new(Mutex::new(Some(feeder)));
        let (ticks, received) = mpsc::sync_channel(0);
        let fed = Arc::clone(&feeder);
        std::thread::Builder::new().name("skep-dns".into()).spawn(move || {
            for servers in received {
                if let Some(feeder) = &mut *fed.lock() {
                    feeder.tick(servers);
                }
            }
        })?;
        // On the same threads as the servers, so that the ticks stop when those hang.
        let ticking = tokio::spawn(async move {
            loop {
                tokio::time::sleep(PERIOD).await;
                let servers =
                    served.lock().iter().map(|(id, it)| (id.clone(), Arc::downgrade(&it.server))).collect();
                let _ = ticks.try_send(servers);
            }
        });
        Ok(Self { feeder, ticking })
    }

    /// Ends the process for good.
    pub(crate) fn close(&self) {
        if let Some(mut feeder) = self.feeder.lock().take() {
            feeder.stop();
        }
    }
}

impl Drop for Fallback {
    fn drop(&mut self) {
        self.ticking.abort();
    }
}

/// All calls block.
#[derive(Debug)]
struct Feeder {
    remembered: PathBuf,
    descriptors: Arc<dyn DescriptorStore>,
    directory: Arc<Directory>,
    tables: watch::Receiver<bool>,
    process: Option<UnixStream>,
    sent: Servers,
    failed_at: Option<Instant>,
}

impl Feeder {
    fn tick(&mut self, servers: Servers) {
        let has_names = *self.tables.borrow();
        let has_just_failed = self.failed_at.is_some_and(|at| at.elapsed() < PATIENCE);
        if servers.is_empty() || !has_names || has_just_failed {
            self.stop();
        } else if let Err(error) = self.send_changes(servers) {
            tracing::warn!(%error, "the fallback DNS server has failed, and is started again");
            self.failed_at = Some(Instant::now());
            self.stop();
        }
    }

    fn send_changes(&mut self, servers: Servers) -> io::Result<()> {
        let process = match self.process.take() {
            Some(process) => process,
            None => self.launch()?,
        };
        let process = self.process.insert(process);
        let has_new_names = self.tables.borrow_and_update().has_changed();
        if has_new_names || self.sent.is_empty() {
            let names = SentZone::all_of(&self.directory.zones());
            channel::send(process, &Message::Names(names), &[])?;
        }
        for id in self.sent.keys().filter(|id| !servers.contains_key(*id)) {
            channel::send(process, &Message::Gone(id.clone()), &[])?;
        }
        for (id, server) in &servers {
            let is_known = self.sent.get(id).is_some_and(|sent| sent.ptr_eq(server));
            if !is_known && let Some(server) = server.upgrade() {
                let message = Message::Container(id.clone(), (&server.container).into());
                channel::send(process, &message, &[server.udp.as_fd(), server.tcp.as_fd()])?;
            }
        }
        self.sent = servers;
        channel::send(process, &Message::Heartbeat, &[])
    }

    /// Starts the process from the running program, which may not be the installed one any more.
    fn launch(&self) -> io::Result<UnixStream> {
        let (lifeline, held_end) = io::pipe()?;
        fs::write(self.remembered.join(ID), "")?;
        self.descriptors.hold(&held_name(ID), vec![held_end.into()]);
        let (ours, theirs) = UnixStream::pair()?;
        channel::limit_silence(&ours, PATIENCE)?;
        channel::send(&ours, &(), &[lifeline.as_fd()])?;
        let mut command = Command::new("/proc/self/exe");
        // The directory is only for those who list processes. Variables may hold the daemon's secrets.
        command.arg0("skep").arg(DNS_ARGUMENT).arg(&self.remembered).env_clear().current_dir("/");
        // The child forks and ends at once.
        command.stdin(OwnedFd::from(theirs)).stdout(Stdio::null()).stderr(Stdio::null()).status()?;
        Ok(ours)
    }

    fn stop(&mut self) {
        if self.process.is_some() {
            self.descriptors.drop_held(&held_name(ID));
            let _ = fs::remove_file(self.remembered.join(ID));
        }
        (self.process, self.sent) = (None, Servers::new());
    }
}
