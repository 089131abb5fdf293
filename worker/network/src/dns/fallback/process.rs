//! The process. It runs as `nobody`, until the other end of its lifeline is closed.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::sync::Arc;
use std::thread::Builder;
use std::time::Duration;

use skep_process::channel;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::messages::{Message, SentContainer, SentZone};
use crate::dns::zones::Zones;
use crate::dns::{ContainerDns, Directory, RunningServer, serve};

/// The first argument with which the daemon starts its own program, which must then call [`run_dns`].
pub const DNS_ARGUMENT: &str = "fallback-dns";

/// How long the daemon may be silent. Resolvers in containers wait five seconds.
const SILENCE: Duration = Duration::from_secs(2);

/// The body of the process. All comes through the standard input. It must be called before any thread is started.
pub fn run_dns() -> ExitCode {
    skep_process::run_helper(DNS_ARGUMENT, stand_by)
}

fn stand_by(daemon: UnixStream) -> io::Result<()> {
    let ((), mut files) = channel::receive(&daemon)?;
    let mut lifeline = File::from(files.pop().ok_or(io::ErrorKind::InvalidData)?);
    let (end, ended) = oneshot::channel();
    Builder::new().spawn(move || end.send(io::copy(&mut lifeline, &mut io::sink())))?;
    let (sender, messages) = mpsc::unbounded_channel();
    Builder::new().spawn(move || {
        while let Ok(message) = channel::receive(&daemon) {
            let _ = sender.send(message);
        }
    })?;
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        tokio::select! {
            _ = ended => Ok(()),
            failed = follow(messages) => failed,
        }
    })
}

/// Returns only with an error.
async fn follow(mut messages: mpsc::UnboundedReceiver<(Message, Vec<OwnedFd>)>) -> io::Result<()> {
    let (mut zones, mut containers) = (Vec::new(), BTreeMap::new());
    loop {
        let (message, sockets) = match timeout(SILENCE, messages.recv()).await {
            Ok(Some(next)) => next,
            Ok(None) | Err(_) => {
                let _servers = take_over(&zones, &containers)?;
                match messages.recv().await {
                    Some(next) => next,
                    None => std::future::pending().await,
                }
            }
        };
        match message {
            Message::Names(all) => zones = all,
            Message::Container(id, container) => drop(containers.insert(id, (container, sockets))),
            Message::Gone(id) => drop(containers.remove(&id)),
            Message::Heartbeat => {}
        }
    }
}

fn take_over(
    sent: &[SentZone],
    containers: &BTreeMap<String, (SentContainer, Vec<OwnedFd>)>,
) -> io::Result<Vec<RunningServer>> {
    let mut zones = Zones::default();
    sent.iter().for_each(|zone| zone.add_to(&mut zones));
    let (directory, mut servers) = (Arc::new(Directory::of(zones)), Vec::new());
    for (container, sockets) in containers.values() {
        let container = ContainerDns::from(container);
        directory.add_container(&container.places);
        let sockets = sockets.iter().map(OwnedFd::try_clone).collect::<io::Result<_>>()?;
        servers.push(serve(sockets, container, Arc::clone(&directory))?);
    }
    Ok(servers)
}
