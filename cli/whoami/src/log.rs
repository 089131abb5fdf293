//! Writes the lines of the log.

use std::net::SocketAddr;

/// Shows an IPv4 address as such, even if the connection came through an IPv6 socket.
pub(crate) fn shown(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

#[expect(clippy::print_stdout, reason = "what a container writes is its log")]
pub(crate) fn say(line: &str) {
    println!("{line}");
}

#[expect(clippy::print_stderr, reason = "what a container writes is its log")]
pub(crate) fn say_error(line: &str) {
    eprintln!("skep/whoami: {line}");
}
