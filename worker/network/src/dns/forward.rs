//! Forwards queries for names that are not ours to the upstream DNS servers.

use std::net::{Ipv4Addr, SocketAddr};

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

use super::{NEXT_UPSTREAM_AFTER, UPSTREAM_TIMEOUT};

/// The upstream DNS servers, in the order in which they are asked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Upstreams(pub(crate) Vec<SocketAddr>);

impl Upstreams {
    /// The answer of the first server that can give one. If none can, the first refusal; none if no server
    /// answers.
    pub(crate) async fn ask(&self, query: &[u8], tcp: bool) -> Option<Vec<u8>> {
        let (mut servers, mut asked, mut refusal) = (self.0.iter(), FuturesUnordered::new(), None);
        loop {
            asked.extend(servers.next().map(|server| ask_one(*server, query, tcp)));
            match timeout(NEXT_UPSTREAM_AFTER, asked.next()).await {
                Ok(None) => return refusal,
                Ok(Some(Some(answer))) if is_refusal(&answer) => refusal = refusal.or(Some(answer)),
                Ok(Some(Some(answer))) => return Some(answer),
                Ok(Some(None)) | Err(_) => {}
            }
        }
    }
}

async fn ask_one(server: SocketAddr, query: &[u8], tcp: bool) -> Option<Vec<u8>> {
    let attempt = async { if tcp { by_tcp(server, query).await } else { by_udp(server, query).await } };
    let answer = timeout(UPSTREAM_TIMEOUT, attempt).await.unwrap_or_else(|late| Err(late.into()));
    answer.inspect_err(|error| tracing::debug!(%server, %error, "a DNS server did not answer")).ok()
}

/// Whether the server could not answer, but another one may: SERVFAIL, NOTIMP or REFUSED (RFC 1035), as in C
/// libraries.
fn is_refusal(answer: &[u8]) -> bool {
    answer.get(3).is_some_and(|flags| matches!(flags & 0x0f, 2 | 4 | 5))
}

async fn by_udp(server: SocketAddr, query: &[u8]) -> std::io::Result<Vec<u8>> {
    let any = match server {
        SocketAddr::V4(_) => SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
        SocketAddr::V6(_) => SocketAddr::from((std::net::Ipv6Addr::UNSPECIFIED, 0)),
    };
    let socket = UdpSocket::bind(any).await?;
    socket.connect(server).await?;
    socket.send(query).await?;
    let mut answer = vec![0; 4096];
    loop {
        let length = socket.recv(&mut answer).await?;
        // Accepts only a response to this query, not a stray or forged packet.
        if length >= 12 && answer[..2] == query[..2] && answer[2] & 0x80 != 0 {
            answer.truncate(length);
            return Ok(answer);
        }
    }
}

async fn by_tcp(server: SocketAddr, query: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(query.len()).map_err(std::io::Error::other)?;
    let mut bytes = length.to_be_bytes().to_vec();
    bytes.extend_from_slice(query);
    stream.write_all(&bytes).await?;
    let mut answer = vec![0; usize::from(stream.read_u16().await?)];
    stream.read_exact(&mut answer).await?;
    Ok(answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server that answers every query with this response code, and returns its address.
    async fn server(code: u8) -> SocketAddr {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = socket.local_addr().unwrap();
        tokio::spawn(async move {
            let mut bytes = [0; 512];
            loop {
                let (length, client) = socket.recv_from(&mut bytes).await.unwrap();
                (bytes[2], bytes[3]) = (0x80, code);
                socket.send_to(&bytes[..length], client).await.unwrap();
            }
        });
        address
    }

    #[tokio::test]
    async fn a_slow_server_is_still_heard_after_the_next_one_was_asked() {
        let bind = || UdpSocket::bind((Ipv4Addr::LOCALHOST, 0));
        let (slow, silent) = (bind().await.unwrap(), bind().await.unwrap());
        let upstreams = Upstreams(vec![slow.local_addr().unwrap(), silent.local_addr().unwrap()]);
        let answering = async {
            let mut bytes = [0; 512];
            let (length, client) = slow.recv_from(&mut bytes).await.unwrap();
            silent.recv_from(&mut [0; 512]).await.unwrap();
            bytes[2] = 0x80;
            slow.send_to(&bytes[..length], client).await.unwrap();
        };
        let (answer, ()) =
            tokio::join!(upstreams.ask(&[7, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0], false), answering);
        assert!(answer.is_some());
    }

    #[tokio::test]
    async fn the_next_server_is_asked_when_one_cannot_answer() {
        let query = [7, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
        let code = async |codes: &[u8]| {
            let mut servers = Vec::new();
            for code in codes {
                servers.push(server(*code).await);
            }
            Upstreams(servers).ask(&query, false).await.map(|answer| answer[3])
        };
        assert_eq!(code(&[2, 5, 0]).await, Some(0));
        assert_eq!(code(&[3, 0]).await, Some(3), "that a name does not exist is an answer");
        assert_eq!(code(&[5, 2]).await, Some(5));
        assert_eq!(code(&[]).await, None);
    }
}
