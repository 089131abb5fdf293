//! Tells systemd that the daemon is ready, reloads, stops and is alive, as sd_notify(3) describes. Without systemd,
//! none of this does anything.

use std::path::{Path, PathBuf};
use std::sync::Weak;
use std::time::Duration;

use sd_notify::NotifyState;
use skep_node_base::state::node::Node;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;

/// Signs of life in each period that systemd waits for one. A late one does no harm then.
const SIGNS_EACH_PERIOD: u32 = 4;
const PING: &[u8] = b"GET /_ping HTTP/1.1\r\nHost: skep\r\nConnection: close\r\n\r\n";
const ANSWER: &[u8] = b"HTTP/1.1 200";

/// The API answers, and all settings are in effect.
pub(crate) fn ready(status: &str) {
    tell(&[NotifyState::Ready, NotifyState::Status(status)]);
}

/// The configuration file is being read again. [`ready`] has to follow.
pub(crate) fn reloading() {
    match NotifyState::monotonic_usec_now() {
        Ok(now) => tell(&[NotifyState::Reloading, now]),
        Err(error) => tracing::debug!(%error, "systemd is not told of the reload"),
    }
}

/// The daemon ends.
pub(crate) fn stopping() {
    tell(&[NotifyState::Stopping]);
}

fn tell(state: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(state) {
        tracing::warn!(%error, ?state, "systemd cannot be told of the daemon's state");
    }
}

/// How often systemd expects a sign of life (`WatchdogSec=`), if it does.
pub(crate) fn watchdog_period() -> Option<Duration> {
    sd_notify::watchdog_enabled().filter(|period| !period.is_zero())
}

/// Gives systemd a sign of life each time the daemon has answered a call on `socket`. If it no longer answers, systemd
/// restarts it.
pub(crate) async fn show_life(node: Weak<Node>, socket: PathBuf, period: Duration) {
    let pause = period / SIGNS_EACH_PERIOD;
    while let Some(node) = node.upgrade() {
        let env = node.env.clone();
        match env.timeout(period, answers(&node, &socket)).await {
            Ok(Ok(())) => tell(&[NotifyState::Watchdog]),
            Ok(Err(error)) => tracing::warn!(%error, "the daemon does not answer its own call"),
            Err(_) => tracing::warn!("the daemon does not answer its own call in time"),
        }
        drop(node);
        env.sleep(pause).await;
    }
}

/// Whether the API accepts and answers a call, and the node's state is not locked forever.
async fn answers(node: &Node, socket: &Path) -> std::io::Result<()> {
    node.state.member(|_| ());
    let _ = node.engine.running();
    let mut connection = UnixStream::connect(socket).await?;
    connection.write_all(PING).await?;
    let mut answer = [0; ANSWER.len()];
    connection.read_exact(&mut answer).await?;
    match answer == *ANSWER {
        true => Ok(()),
        false => Err(std::io::Error::other(String::from_utf8_lossy(&answer).into_owned())),
    }
}
