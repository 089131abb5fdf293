//! Calls another server for `/call`.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use skep_names::Resolver;

use crate::response::Answer;

const TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum size of a response that is shown, in bytes.
const ANSWER_BYTES_MAX: u64 = 1 << 20;

/// Sends a `GET` to `http://name[:port]/path` and shows the response.
pub(crate) fn call(url: &str) -> Answer {
    match ask(url) {
        Ok((status, body)) => (200, format!("Called: {url}\nStatus: {status}\n{body}")),
        Err(error) => (502, format!("Called: {url}\nError: {error}\n")),
    }
}

fn ask(url: &str) -> io::Result<(String, String)> {
    let invalid = |text: &str| io::Error::new(io::ErrorKind::InvalidInput, text.to_owned());
    let rest = url.strip_prefix("http://").ok_or_else(|| invalid("use ?url=http://name:port/path"))?;
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let (name, port) = match authority.rsplit_once(':') {
        Some((name, port)) => (name, port.parse().map_err(|_| invalid("the port is not a number"))?),
        None => (authority, 80),
    };
    let mut stream = TcpStream::connect_timeout(&address(name, port)?, TIMEOUT)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    let path = if path.is_empty() { "/" } else { path };
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {authority}\r\nConnection: close\r\n\r\n")?;
    let mut bytes = Vec::new();
    stream.take(ANSWER_BYTES_MAX).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    let (head, body) =
        text.split_once("\r\n\r\n").ok_or_else(|| invalid("the server does not answer in HTTP"))?;
    let status = head.split(' ').nth(1).unwrap_or_default();
    Ok((status.to_owned(), body.to_owned()))
}

fn address(name: &str, port: u16) -> io::Result<SocketAddr> {
    let found = Resolver::of_host().addresses(name).unwrap_or_default();
    let first = found.first().ok_or_else(|| io::Error::other(format!("no server knows the name {name}")))?;
    Ok(SocketAddr::new(first.ip(), port))
}
