//! Follows a container's log and sends its lines to a log server.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::log::LogLine;
use skep_runtime::{Backoff, Env};

use super::sender::Sender;
use super::{gelf, journald, syslog};
use crate::containers::logs::read::{ContainerLogs, LogLines, LogRequest};
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::log_address::LogAddress;
use crate::containers::model::log_target::ForwardTarget;
use crate::host::facts::read_host_facts;

/// The file with the timestamp of the last line sent.
const POSITION: &str = "forwarded";
/// How often that file is written. If the daemon is killed, lines of at most this time are sent again.
const NOTED_EVERY: Duration = Duration::from_secs(1);
const RETRY_FIRST: Duration = Duration::from_millis(500);
const RETRY_LONGEST: Duration = Duration::from_secs(30);

impl ContainerLogs {
    /// Sends a container's lines to its log server, if it has one, until the container has ended and all
    /// lines are sent.
    pub(crate) fn forward(&self, container: &Arc<Container>) {
        let Some(target) = container.info.forward.clone() else { return };
        let position = self.directories.of(&container.info.id).path(POSITION);
        let log = self.log_path(&container.info.id);
        let (env, container) = (self.env.clone(), Arc::clone(container));
        let forwarding = async move {
            let sent_ns = read(&position).await;
            let request = LogRequest { since_ns: sent_ns + 1, follow: true, ..LogRequest::default() };
            let lines = LogLines::open(log, Arc::clone(&container), request).await;
            let forwarded = match lines {
                Ok(lines) => run(&env, &target, &container.info, lines, &position).await,
                Err(error) => Err(error),
            };
            if let Err(error) = forwarded {
                tracing::warn!(container = container.info.id, %error, "stopped sending the container's log to its log server");
            }
        };
        self.env.spawn("log forwarding", forwarding).detach();
    }
}

async fn run(
    env: &Env,
    target: &ForwardTarget,
    info: &ContainerInfo,
    mut lines: LogLines,
    position: &Path,
) -> Result<(), crate::EngineError> {
    let host = read_host_facts().hostname;
    let address = match target {
        ForwardTarget::Syslog(syslog) => syslog.address.clone(),
        ForwardTarget::Gelf(gelf) => gelf.address.clone(),
        ForwardTarget::Journald(_) => LogAddress::Socket(journald::SOCKET.into()),
    };
    let (mut sender, mut noted) = (Sender::new(address), env.now());
    let mut newest = 0;
    while let Some(line) = lines.next().await? {
        let parts = parts(target, info, &host, &line, (sender.is_stream(), env.random().number()));
        deliver(env, info, &mut sender, &parts).await;
        newest = line.timestamp_ns;
        if env.now().since(noted) >= NOTED_EVERY {
            noted = env.now();
            write(position, newest).await;
        }
    }
    if newest != 0 {
        write(position, newest).await;
    }
    Ok(())
}

/// Retries until it works: the lines wait in the log file meanwhile.
async fn deliver(env: &Env, info: &ContainerInfo, sender: &mut Sender, parts: &[Vec<u8>]) {
    let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
    while let Err(error) = sender.send(parts).await {
        tracing::warn!(container = info.id, %error, "cannot reach the container's log server; trying again");
        env.sleep(backoff.next_random_wait(env.random().fraction())).await;
    }
}

/// Formats a line for the server: datagrams, or a piece of a stream.
fn parts(
    target: &ForwardTarget,
    info: &ContainerInfo,
    host: &str,
    line: &LogLine,
    (is_stream, id): (bool, u64),
) -> Vec<Vec<u8>> {
    let (whole, line) = (line, (line.timestamp_ns, line.stream, line.bytes.as_slice()));
    match target {
        ForwardTarget::Journald(target) => vec![journald::entry(target, info, whole)],
        ForwardTarget::Syslog(target) => {
            let mut message = syslog::message(target, host, line);
            message.push(b'\n');
            vec![message]
        }
        ForwardTarget::Gelf(target) => {
            let mut message = gelf::message(target, info, host, line);
            if is_stream {
                message.push(0);
                return vec![message];
            }
            // A message that is too long even for several datagrams is not sent; it stays in the log file.
            gelf::datagrams(&message, target.compression, id).unwrap_or_default()
        }
    }
}

async fn read(position: &Path) -> u64 {
    tokio::fs::read_to_string(position).await.ok().and_then(|text| text.parse().ok()).unwrap_or_default()
}

async fn write(position: &Path, sent_ns: u64) {
    // If this fails, lines are sent twice after a restart, nothing worse.
    let _ = tokio::fs::write(position, sent_ns.to_string()).await;
}
