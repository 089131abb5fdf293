//! Reads the header with which a TCP load balancer names its client: HAProxy's PROXY protocol, versions 1 and 2.

use std::io::{self, ErrorKind};
use std::net::IpAddr;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

const TEXT: &[u8] = b"PROXY ";
const BINARY: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// The longest header of version 1. The addresses of version 2 end earlier.
const TEXT_BYTES: usize = 107;
/// Senders must write the header at once, so waiting for its rest is rare.
const PAUSE: Duration = Duration::from_millis(10);

#[derive(Debug, PartialEq, Eq)]
enum Parsed {
    Incomplete,
    Malformed,
    /// The header's length, which is 0 if there is none, and the client.
    Header(usize, Option<IpAddr>),
}

/// Takes the header from the stream, and nothing after it. Returns `None` if there is none, or it names no client, as in
/// a health check.
pub(super) async fn read(stream: &mut TcpStream) -> io::Result<Option<IpAddr>> {
    let mut start = [0; TEXT_BYTES];
    loop {
        let count = stream.peek(&mut start).await?;
        match parse(&start[..count]) {
            Parsed::Incomplete if count > 0 => tokio::time::sleep(PAUSE).await,
            Parsed::Incomplete | Parsed::Malformed => return Err(ErrorKind::InvalidData.into()),
            Parsed::Header(length, client) => {
                stream.read_exact(&mut vec![0; length]).await?;
                return Ok(client.map(|client| client.to_canonical()));
            }
        }
    }
}

fn parse(start: &[u8]) -> Parsed {
    if start.starts_with(TEXT) {
        match memchr::memmem::find(start, b"\r\n") {
            Some(end) => {
                text(&start[TEXT.len()..end]).map_or(Parsed::Malformed, |it| Parsed::Header(end + 2, it))
            }
            None if start.len() < TEXT_BYTES => Parsed::Incomplete,
            None => Parsed::Malformed,
        }
    } else if let Some(rest) = start.strip_prefix(BINARY) {
        binary(rest)
    } else if TEXT.starts_with(start) || BINARY.starts_with(start) {
        Parsed::Incomplete
    } else {
        Parsed::Header(0, None)
    }
}

fn text(line: &[u8]) -> Option<Option<IpAddr>> {
    match str::from_utf8(line).ok()?.split(' ').collect::<Vec<_>>()[..] {
        ["UNKNOWN", ..] => Some(None),
        ["TCP4" | "TCP6", client, _, _, _] => client.parse().ok().map(Some),
        _ => None,
    }
}

fn binary(rest: &[u8]) -> Parsed {
    const LOCAL: u8 = 0x20;
    const PROXY: u8 = 0x21;
    const TCP4: u8 = 0x11;
    const TCP6: u8 = 0x21;
    let [command, family, high, low, ref addresses @ ..] = *rest else { return Parsed::Incomplete };
    let length = usize::from(u16::from_be_bytes([high, low]));
    let client = match (command, family) {
        (PROXY, TCP4) if length >= 12 => addresses.first_chunk::<4>().map(|it| Some(IpAddr::from(*it))),
        (PROXY, TCP6) if length >= 36 => addresses.first_chunk::<16>().map(|it| Some(IpAddr::from(*it))),
        (PROXY, TCP4 | TCP6) => return Parsed::Malformed,
        (LOCAL | PROXY, _) => Some(None),
        _ => return Parsed::Malformed,
    };
    client.map_or(Parsed::Incomplete, |client| Parsed::Header(BINARY.len() + 4 + length, client))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_start_of_a_header_is_incomplete_or_gives_the_same_client() {
        let version_2 = [BINARY, &[0x21, 0x11, 0, 15, 192, 0, 2, 7], &[9; 11]].concat();
        let local = [BINARY, &[0x20, 0, 0, 0]].concat();
        let client = Some(IpAddr::from([192, 0, 2, 7]));
        for (header, client) in [
            (&b"PROXY TCP4 192.0.2.7 192.0.2.1 4000 443\r\n"[..], client),
            (b"PROXY TCP6 2001:db8::7 ::1 4000 443\r\n", "2001:db8::7".parse().ok()),
            (b"PROXY UNKNOWN\r\n", None),
            (&version_2, client),
            (&local, None),
        ] {
            let whole = Parsed::Header(header.len(), client);
            assert_eq!(parse(&[header, b"GET / HTTP/1.1\r\n"].concat()), whole);
            for end in 0..header.len() {
                assert!([&Parsed::Incomplete, &whole].contains(&&parse(&header[..end])), "{end}");
            }
        }
    }

    #[test]
    fn requests_pass_and_broken_headers_do_not() {
        for start in [&b"POST /"[..], b"PROPFIND /", b"\r\nGET", &[22, 3, 1]] {
            assert_eq!(parse(start), Parsed::Header(0, None));
        }
        let endless = [TEXT, &[b'x'; TEXT_BYTES]].concat();
        let (short, version_3) =
            ([BINARY, &[0x21, 0x11, 0, 4]].concat(), [BINARY, &[0x31, 0, 0, 0]].concat());
        for start in
            [&b"PROXY TCP4 x y 1 2\r\n"[..], b"PROXY TCP4 192.0.2.7\r\n", &endless, &short, &version_3]
        {
            assert_eq!(parse(start), Parsed::Malformed);
        }
    }
}
