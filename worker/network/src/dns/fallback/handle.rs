//! The daemon's side: runs the process while there are containers, and keeps it informed.

use std::collections::BTreeMap;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::Stdio;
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
    /// The process's lifeline is kept like the sockets of a container with this id. The next daemon replaces it once its own process
    /// has all names.
    pub(crate) const ID: &str = "fallback";

    /// `remembered` is the directory with a file for each attached container.
    pub(crate) fn start(
        remembered: PathBuf,
        descriptors: Arc<dyn DescriptorStore>,
        directory: Arc<Directory>,
        served: Arc<Mutex<BTreeMap<String, RunningServer>>>,
    ) -> io::Result<Self> {
        let (tables, mut has_names) = (directory.tables(), directory.tables());
        let feeder = Feeder {
            has_lifeline: remembered.join(Self::ID).exists(),
            remembered,
            descriptors,
            directory,
            tables,
            process: None,
            sent: Servers::new(),
            failed_at: None,
        };
        let feeder = Arc::new(Mutex::new(Some(feeder)));
        let (ticks, received) = mpsc::sync_channel(1);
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
            // Until then, the process of the previous daemon knows more.
            drop(has_names.wait_for(|has_names| *has_names).await);
            loop {
                let servers =
                    served.lock().iter().map(|(id, it)| (id.clone(), Arc::downgrade(&it.server))).collect();
                let _ = ticks.try_send(servers);
                tokio::time::sleep(PERIOD).await;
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
    /// Whether a lifeline is held, perhaps still that of the previous daemon's process.
    has_lifeline: bool,
    sent: Servers,
    failed_at: Option<Instant>,
}

impl Feeder {
    fn tick(&mut self, servers: Servers) {
        let has_just_failed = self.failed_at.is_some_and(|at| at.elapsed() < PATIENCE);
        if servers.is_empty() || has_just_failed {
            return self.stop();
        }
        let fed = match self.process.take() {
            Some(process) => self.send_changes(process, servers),
            None => self.launch(servers),
        };
        if let Err(error) = fed {
            tracing::warn!(%error, "the fallback DNS server has failed, and is started again");
            self.failed_at = Some(Instant::now());
            self.stop();
        }
    }

    fn send_changes(&mut self, process: UnixStream, servers: Servers) -> io::Result<()> {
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

    fn launch(&mut self, servers: Servers) -> io::Result<()> {
        let (lifeline, held_end) = io::pipe()?;
        let (ours, theirs) = UnixStream::pair()?;
        channel::limit_silence(&ours, PATIENCE)?;
        channel::send(&ours, &(), &[lifeline.as_fd()])?;
        skep_process::start_helper(DNS_ARGUMENT, &self.remembered, theirs, Stdio::null())?;
        self.send_changes(ours, servers)?;
        fs::write(self.remembered.join(Fallback::ID), "")?;
        // Last, because it ends the previous process.
        self.descriptors.hold(&held_name(Fallback::ID), vec![held_end.into()]);
        self.has_lifeline = true;
        Ok(())
    }

    fn stop(&mut self) {
        if std::mem::take(&mut self.has_lifeline) {
            self.descriptors.drop_held(&held_name(Fallback::ID));
            let _ = fs::remove_file(self.remembered.join(Fallback::ID));
        }
        (self.process, self.sent) = (None, Servers::new());
    }
}
