//! Asks one DNS server for the addresses of one full name, or exchanges any message with it.

use std::io::{self, Read, Write};
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use hickory_proto::op::{Message, MessageType, Query, ResponseCode};
use hickory_proto::rr::Name;

use crate::address;
use crate::settings::Settings;

/// Room for a datagram. Without EDNS a server sends 512 bytes at most, but some send more.
const DATAGRAM_BYTES: usize = 4096;

/// What a server says about a name.
#[derive(Debug)]
pub(crate) enum Answer {
    /// Its addresses; none if it does not exist.
    Final(Vec<IpAddr>),
    /// The server cannot tell, but another one may.
    Refused,
    /// The server cannot be reached, or takes too long.
    Silent,
}

/// Asks for IPv4 and IPv6 addresses at once. Addresses of one kind are enough, since some servers drop queries
/// for the other.
pub(crate) fn ask(server: SocketAddr, name: &Name, settings: &Settings) -> Answer {
    let query = |record_type| {
        // It has a random id.
        let mut message = Message::query();
        message.metadata.recursion_desired = true;
        message.add_query(Query::query(name.clone(), record_type));
        message
    };
    let queries: Vec<Message> = settings.record_types().iter().copied().map(query).collect();
    let mut replies = vec![None; queries.len()];
    if !settings.only_tcp() {
        // The replies that came before an error count.
        let _ = by_udp(server, &queries, &mut replies, settings.timeout());
    }
    for (query, reply) in queries.iter().zip(&mut replies) {
        if reply.as_ref().map_or(settings.only_tcp(), |reply| reply.metadata.truncation) {
            *reply = by_tcp(server, query, settings.timeout()).ok().filter(|reply| answers(reply, query));
        }
    }
    let replies: Vec<Message> = replies.into_iter().flatten().collect();
    let is_final = |reply: &&Message| {
        matches!(reply.metadata.response_code, ResponseCode::NoError | ResponseCode::NXDomain)
    };
    // The server has followed aliases, so the records may have other names.
    let records = replies.iter().filter(is_final).flat_map(|reply| &reply.answers);
    let found: Vec<IpAddr> = records.filter_map(|record| record.data.ip_addr()).collect();
    if !found.is_empty() || replies.iter().filter(is_final).count() == queries.len() {
        Answer::Final(found)
    } else if replies.is_empty() {
        Answer::Silent
    } else {
        Answer::Refused
    }
}

/// Sends any message and returns the reply, by TCP if that is too long for a datagram. Blocks meanwhile.
///
/// # Errors
/// If the server does not answer in time.
pub fn exchange(
    server: SocketAddr,
    message: &Message,
    only_tcp: bool,
    timeout: Duration,
) -> io::Result<Message> {
    let mut reply = [None];
    if !only_tcp {
        by_udp(server, std::slice::from_ref(message), &mut reply, timeout)?;
    }
    match reply {
        [Some(reply)] if !reply.metadata.truncation => Ok(reply),
        _ => by_tcp(server, message, timeout),
    }
}

fn by_udp(
    server: SocketAddr,
    queries: &[Message],
    replies: &mut [Option<Message>],
    timeout: Duration,
) -> io::Result<()> {
    let deadline = Instant::now() + timeout;
    let socket = address::socket_to(server)?;
    for query in queries {
        socket.send(&query.to_vec().map_err(io::Error::other)?)?;
    }
    let mut bytes = [0; DATAGRAM_BYTES];
    while replies.iter().any(Option::is_none) {
        // A time limit of zero is an error, which ends the loop.
        socket.set_read_timeout(Some(deadline.saturating_duration_since(Instant::now())))?;
        let length = match socket.recv(&mut bytes) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            received => received?,
        };
        let Ok(reply) = Message::from_vec(&bytes[..length]) else { continue };
        if let Some(index) = queries.iter().position(|query| answers(&reply, query)) {
            replies[index] = Some(reply);
        }
    }
    Ok(())
}

fn by_tcp(server: SocketAddr, query: &Message, timeout: Duration) -> io::Result<Message> {
    let mut stream = TcpStream::connect_timeout(&server, timeout)?;
    stream.set_read_timeout(Some(timeout))?;
    let query = query.to_vec().map_err(io::Error::other)?;
    let mut length = u16::try_from(query.len()).map_err(io::Error::other)?.to_be_bytes();
    stream.write_all(&[&length[..], &query].concat())?;
    stream.read_exact(&mut length)?;
    let mut bytes = vec![0; u16::from_be_bytes(length).into()];
    stream.read_exact(&mut bytes)?;
    Message::from_vec(&bytes).map_err(io::Error::other)
}

/// Whether a message is the reply to this query, and not a stray or forged one.
fn answers(reply: &Message, query: &Message) -> bool {
    reply.metadata.message_type == MessageType::Response
        && reply.metadata.id == query.metadata.id
        && reply.queries == query.queries
}
