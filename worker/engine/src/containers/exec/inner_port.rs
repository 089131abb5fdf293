//! Connects to a port from inside a container's network namespace, so that servers on its loopback address answer too.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::OwnedFd;
use std::time::Duration;

use skep_network::{in_namespace, namespace_of};
use tokio::net::{TcpSocket, TcpStream};

use super::run_program::ContainerExec;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// How long a server with a full backlog may take to accept.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const LOOPBACK: [IpAddr; 2] = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];

impl ContainerExec {
    /// Connects to a TCP port at a container's loopback address, or else at one of its own addresses.
    ///
    /// # Errors
    /// If there is no such container, it does not run, or nothing accepts the connection.
    pub async fn connect_inside(&self, reference: &str, port: u16) -> Result<TcpStream, EngineError> {
        let container = self.table.find(reference)?;
        let namespace = namespace(&container)?;
        let owner = container.info.network_owner().and_then(|owner| self.table.find(owner).ok());
        let networks = &owner.as_ref().unwrap_or(&container).info.networks;
        let own = networks.iter().filter_map(|network| network.address.parse().ok());
        let addresses: Vec<IpAddr> = LOOPBACK.into_iter().chain(own).collect();
        let sockets = in_namespace(namespace, move || sockets(&addresses, port)).await?;
        let place = format!("port {port} in container {}", container.info.name);
        match self.env.timeout(CONNECT_TIMEOUT, first_accepted(sockets)).await {
            Ok(Ok(stream)) => Ok(stream),
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => {
                Err(EngineError::State(format!("connection refused: nothing listens on {place}")))
            }
            Ok(Err(error)) => Err(EngineError::file(format!("connect to {place}"))(error)),
            Err(_) => Err(EngineError::State(format!(
                "{place} did not accept the connection within {} s",
                CONNECT_TIMEOUT.as_secs()
            ))),
        }
    }
}

fn namespace(container: &Container) -> Result<OwnedFd, EngineError> {
    let pid = || container.state.read(|state| state.pid.filter(|_| state.phase == Phase::Running));
    let not_running = || EngineError::State(format!("container {} is not running", container.info.name));
    let opened = namespace_of(pid().ok_or_else(not_running)?.cast_signed());
    // If it has ended meanwhile, the number may be another process's.
    pid().ok_or_else(not_running)?;
    Ok(opened?)
}

/// A socket for each address, with its destination.
fn sockets(addresses: &[IpAddr], port: u16) -> Vec<io::Result<(TcpSocket, SocketAddr)>> {
    let socket = |address: &IpAddr| {
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        // Only an address of this namespace can be bound, so the connection cannot lead to another host.
        socket.bind((*address, 0).into())?;
        if socket.local_addr()?.port() == port {
            // The port was free, and the socket would connect to itself.
            return Err(ErrorKind::ConnectionRefused.into());
        }
        socket.set_nodelay(true)?;
        Ok((socket, (*address, port).into()))
    };
    addresses.iter().map(socket).collect()
}

/// The first connection that is accepted, or else the first error.
async fn first_accepted(sockets: Vec<io::Result<(TcpSocket, SocketAddr)>>) -> io::Result<TcpStream> {
    let mut first_error = None;
    for socket in sockets {
        let connected = match socket {
            Ok((socket, destination)) => socket.connect(destination).await,
            Err(error) => Err(error),
        };
        match connected {
            Ok(stream) => return Ok(stream),
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    Err(first_error.unwrap_or_else(|| ErrorKind::AddrNotAvailable.into()))
}
