//! Answers the queries that arrive on a container's DNS sockets.

use std::io;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::answer::{Decision, decide};
use super::{Directory, DnsClient, DnsServers, IDLE_TIMEOUT, IN_FLIGHT, NamedAttachment};

/// Largest UDP query in bytes.
const QUERY_BYTES: usize = 4096;

/// What a container's DNS server must know about it.
#[derive(Debug)]
pub(crate) struct ContainerDns {
    pub(crate) asker: DnsClient,
    pub(crate) places: Vec<NamedAttachment>,
    pub(crate) upstreams: Arc<DnsServers>,
}

/// The name under which a container's sockets outlive the daemon.
pub(crate) fn held_name(container: &str) -> String {
    format!("dns-{container}")
}

/// A running DNS server of a container; it stops when this is dropped.
#[derive(Debug)]
pub(crate) struct RunningServer {
    pub(crate) server: Arc<Server>,
    tasks: [JoinHandle<()>; 2],
}

impl Drop for RunningServer {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) container: ContainerDns,
    pub(super) udp: UdpSocket,
    pub(super) tcp: TcpListener,
    directory: Arc<Directory>,
    in_flight: Arc<Semaphore>,
}

/// Serves the sockets that [`super::open_listener`] opened, on the current async runtime.
pub(crate) fn serve(
    sockets: Vec<OwnedFd>,
    container: ContainerDns,
    directory: Arc<Directory>,
) -> io::Result<RunningServer> {
    let mut sockets = sockets.into_iter();
    let (Some(udp), Some(tcp)) = (sockets.next(), sockets.next()) else {
        return Err(io::Error::other("a DNS listener needs two sockets"));
    };
    let udp = UdpSocket::from_std(udp.into())?;
    let tcp = TcpListener::from_std(tcp.into())?;
    let in_flight = Arc::new(Semaphore::new(IN_FLIGHT));
    let server = Arc::new(Server { container, udp, tcp, directory, in_flight });
    let tasks = [tokio::spawn(serve_udp(Arc::clone(&server))), tokio::spawn(serve_tcp(Arc::clone(&server)))];
    Ok(RunningServer { server, tasks })
}

async fn serve_udp(server: Arc<Server>) {
    let socket = &server.udp;
    server.directory.wait().await;
    while socket.readable().await.is_ok() {
        // Waiting for a socket that is readable does not yield, so a flood would keep the thread from other containers.
        tokio::task::coop::consume_budget().await;
        if let Some((query, client, failure)) = server.answer_next(socket) {
            let Ok(permit) = Arc::clone(&server.in_flight).try_acquire_owned() else {
                let _ = socket.try_send_to(&failure, client);
                continue;
            };
            let server = Arc::clone(&server);
            tokio::spawn(async move {
                let answer = server.container.upstreams.current().ask(&query, false).await.unwrap_or(failure);
                // The client may be gone.
                let _ = server.udp.send_to(&answer, client).await;
                drop(permit);
            });
        }
    }
}

impl Server {
    /// Answers the next query if the name is ours. Returns a query that must be forwarded,
    /// with its sender and the answer to give on failure. The buffer is on the stack only for this time,
    /// which saves memory in each waiting task.
    fn answer_next(&self, socket: &UdpSocket) -> Option<(Vec<u8>, SocketAddr, Vec<u8>)> {
        let mut buffer = [0; QUERY_BYTES];
        let (length, client) = socket.try_recv_from(&mut buffer).ok()?;
        let query = &buffer[..length];
        match decide(query, false, &self.container.asker, &self.directory) {
            // If the send buffer is full the answer is lost, as on any network.
            Decision::Reply(answer) => drop(socket.try_send_to(&answer, client)),
            Decision::Forward { failure } => return Some((query.to_vec(), client, failure)),
            Decision::Ignore => {}
        }
        None
    }

    async fn answer_tcp(&self, query: &[u8]) -> Option<Vec<u8>> {
        match decide(query, true, &self.container.asker, &self.directory) {
            Decision::Reply(answer) => Some(answer),
            Decision::Forward { failure } => {
                Some(self.container.upstreams.current().ask(query, true).await.unwrap_or(failure))
            }
            Decision::Ignore => None,
        }
    }

    async fn converse(&self, mut stream: TcpStream) -> io::Result<()> {
        loop {
            let Ok(length) = timeout(IDLE_TIMEOUT, stream.read_u16()).await else { return Ok(()) };
            let mut query = vec![0; usize::from(length?)];
            timeout(IDLE_TIMEOUT, stream.read_exact(&mut query)).await??;
            let Some(answer) = self.answer_tcp(&query).await else { return Ok(()) };
            let length = u16::try_from(answer.len()).map_err(io::Error::other)?;
            let mut bytes = length.to_be_bytes().to_vec();
            bytes.extend_from_slice(&answer);
            timeout(IDLE_TIMEOUT, stream.write_all(&bytes)).await??;
        }
    }
}

async fn serve_tcp(server: Arc<Server>) {
    server.directory.wait().await;
    loop {
        let Ok(permit) = Arc::clone(&server.in_flight).acquire_owned().await else { return };
        match server.tcp.accept().await {
            Ok((stream, _)) => {
                let server = Arc::clone(&server);
                tokio::spawn(async move {
                    // An error here concerns only this container.
                    let _ = server.converse(stream).await;
                    drop(permit);
                });
            }
            Err(error) => {
                // For example too many open descriptors: waits until some are closed.
                tracing::warn!(%error, "cannot accept a DNS connection");
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_flood_of_queries_leaves_the_thread_to_others() {
        let udp = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        let tcp = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        udp.set_nonblocking(true).and(tcp.set_nonblocking(true)).unwrap();
        for number in 0..200_u8 {
            udp.send_to(&[number], udp.local_addr().unwrap()).unwrap();
        }
        let upstreams = Arc::new(DnsServers::Fixed(Vec::new()));
        let container = ContainerDns { asker: DnsClient::default(), places: Vec::new(), upstreams };
        let sockets = vec![udp.try_clone().unwrap().into(), tcp.into()];
        let _server = serve(sockets, container, Arc::new(Directory::new(true))).unwrap();
        let mut next = [0];
        while next == [0] {
            tokio::task::yield_now().await;
            udp.peek(&mut next).expect("this task runs before the queue is empty");
        }
    }
}
