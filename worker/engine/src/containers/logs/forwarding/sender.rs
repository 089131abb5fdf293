//! The connection to a log server.

use std::io;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpStream, UdpSocket, UnixDatagram, lookup_host};

use crate::containers::model::log_address::LogAddress;

/// Timeout for a connection to the server.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Connection to a log server. It is opened when it is first needed, and again after an error.
#[derive(Debug)]
pub(super) struct Sender {
    address: LogAddress,
    link: Option<Transport>,
}

#[derive(Debug)]
enum Transport {
    Udp(UdpSocket),
    Tcp(TcpStream),
    Socket(UnixDatagram),
}

impl Sender {
    pub(super) fn new(address: LogAddress) -> Self {
        Self { address, link: None }
    }

    /// Whether the server takes a stream, in which each message needs a terminator.
    pub(super) fn is_stream(&self) -> bool {
        matches!(self.address, LogAddress::Tcp(_))
    }

    /// Sends the parts of a message.
    ///
    /// # Errors
    /// When the server cannot be reached; the message may be sent again.
    pub(super) async fn send(&mut self, parts: &[Vec<u8>]) -> io::Result<()> {
        // The first write to a connection that the server has closed would succeed, and be lost.
        let is_closed = |link: &Transport| matches!(link, Transport::Tcp(stream) if !stream.try_read(&mut [0]).map_or_else(|error| error.kind() == io::ErrorKind::WouldBlock, |read| read > 0));
        let mut link = match self.link.take().filter(|link| !is_closed(link)) {
            Some(link) => link,
            None => tokio::time::timeout(CONNECT_TIMEOUT, connect(&self.address)).await??,
        };
        for part in parts {
            match &mut link {
                Transport::Udp(socket) => drop(socket.send(part).await?),
                Transport::Tcp(stream) => stream.write_all(part).await?,
                Transport::Socket(socket) => drop(socket.send(part).await?),
            }
        }
        self.link = Some(link);
        Ok(())
    }
}

async fn connect(address: &LogAddress) -> io::Result<Transport> {
    match address {
        LogAddress::Tcp(place) => Ok(Transport::Tcp(TcpStream::connect(place).await?)),
        LogAddress::Udp(place) => {
            let none = || io::Error::new(io::ErrorKind::NotFound, format!("{place} has no address"));
            let server = lookup_host(place).await?.next().ok_or_else(none)?;
            let own = if server.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
            let socket = UdpSocket::bind(own).await?;
            socket.connect(server).await?;
            Ok(Transport::Udp(socket))
        }
        LogAddress::Socket(path) => {
            let socket = UnixDatagram::unbound()?;
            socket.connect(path)?;
            Ok(Transport::Socket(socket))
        }
    }
}
