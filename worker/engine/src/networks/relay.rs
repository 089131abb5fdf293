//! Serves a port at an IPv6 address of the host for a container that has only IPv4. The kernel cannot translate between
//! the two, so the daemon copies the bytes, as Docker's proxy does. The container sees the host as its client.

use std::net::SocketAddr;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use nix::errno::Errno;
use skep_model::Protocol;
use skep_network::PortInUse;
use skep_runtime::{Env, Task};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;

/// Most connections at a time. Each takes two of the daemon's descriptors, and more have to wait.
const CONNECTIONS_MAX: usize = 1024;
/// Pause after a connection could not be accepted, which usually means that descriptors are short.
const RETRY: Duration = Duration::from_millis(100);

/// A TCP port whose connections go on to a container.
#[derive(Debug)]
pub(super) struct Relay {
    /// The host's port and the container's.
    pub(super) ends: (SocketAddr, SocketAddr),
    stop: oneshot::Sender<()>,
    serving: Task<()>,
}

impl Relay {
    pub(super) async fn open(env: &Env, (from, to): (SocketAddr, SocketAddr)) -> Result<Self, PortInUse> {
        let listener = TcpListener::bind(from).await.map_err(|error| {
            let source = Errno::from_raw(error.raw_os_error().unwrap_or_default());
            PortInUse { protocol: Protocol::Tcp, address: from.ip(), port: from.port(), holder: None, source }
        })?;
        let (stop, stopped) = oneshot::channel();
        let serving = env.spawn("relay", serve(env.clone(), listener, to, stopped));
        Ok(Self { ends: (from, to), stop, serving })
    }

    /// Ends all connections, and returns when the port is free.
    pub(super) async fn close(self) {
        drop(self.stop);
        // A task that was lost has closed its port, too.
        let _ = self.serving.join().await;
    }
}

async fn serve(env: Env, listener: TcpListener, to: SocketAddr, mut stopped: oneshot::Receiver<()>) {
    let mut connections = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            _ = &mut stopped => return,
            Some(_) = connections.next() => {}
            accepted = listener.accept(), if connections.len() < CONNECTIONS_MAX => match accepted {
                Ok((client, _)) => connections.push(carry(client, to)),
                Err(_) => env.sleep(RETRY).await,
            },
        }
    }
}

async fn carry(mut client: TcpStream, to: SocketAddr) -> std::io::Result<(u64, u64)> {
    let mut server = TcpStream::connect(to).await?;
    client.set_nodelay(true).and(server.set_nodelay(true))?;
    tokio::io::copy_bidirectional(&mut client, &mut server).await
}
