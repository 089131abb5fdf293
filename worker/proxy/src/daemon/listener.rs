//! Binds the sockets that clients connect to.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::time::Duration;

use socket2::{Domain, Socket, Type};

use crate::{Error, limits};

/// The kernel lowers it to `net.core.somaxconn`.
const BACKLOG: i32 = 65535;
const ATTEMPTS: usize = 10;
const PAUSE: Duration = Duration::from_millis(50);

pub(super) fn bind(address: SocketAddr) -> Result<TcpListener, Error> {
    let mut bound = bind_patiently(address);
    let lacks_ipv6 =
        |error: &io::Error| matches!(error.raw_os_error(), Some(libc::EAFNOSUPPORT | libc::EADDRNOTAVAIL));
    if address.ip().is_unspecified() && bound.as_ref().is_err_and(lacks_ipv6) {
        bound = bind_patiently((Ipv4Addr::UNSPECIFIED, address.port()).into());
    }
    bound.map_err(|error| match error.kind() {
        ErrorKind::AddrInUse => Error::PortTaken { port: address.port() },
        _ => Error::io(format!("listening on {address}"))(error),
    })
}

/// A proxy that has just died may close its control socket a moment before its ports.
fn bind_patiently(address: SocketAddr) -> io::Result<TcpListener> {
    for _ in 1..ATTEMPTS {
        match bind_exactly(address) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => std::thread::sleep(PAUSE),
            other => return other,
        }
    }
    bind_exactly(address)
}

fn bind_exactly(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM.nonblocking(), None)?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    socket.set_reuse_address(true)?;
    // Accepted sockets inherit these, which saves system calls for each.
    socket.set_tcp_nodelay(true)?;
    socket.set_tcp_keepalive(&limits::PROBES)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}
