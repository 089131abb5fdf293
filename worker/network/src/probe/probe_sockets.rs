//! Answers the probes of other nodes, and sends probes to them.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use skep_model::limits::PROBE_PORT;
use tokio::net::UdpSocket;
use tokio::sync::mpsc::{Sender, channel};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::packet::{Packet, answer, digest, question};
use super::socket::set_checksum;
use crate::host::tunnel::{Kind, Number};

/// Largest packet that is read, in bytes.
const PACKET_BYTES: usize = 65_536;
/// Length of an IPv4 header without options, and of an ICMP header.
const IP_BYTES: usize = 20;
const ICMP_BYTES: usize = 8;
/// The identifier and sequence number of our echoes, except of those through the encrypted link.
const PLAIN_ECHO: [u8; 4] = [b's', b'k', 0, 1];

/// A packet to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ProbePacket {
    /// Its size in bytes, including the IPv4 header.
    pub(super) size: u32,
    /// Whether it has a UDP checksum.
    pub(super) checked: bool,
}

/// The result of a packet that was answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ProbeReply {
    pub(super) round_trip: Duration,
    /// Whether its content arrived unaltered.
    pub(super) intact: bool,
}

/// Answers other nodes' questions, and sends questions to them.
#[derive(Debug)]
pub(crate) struct ProbeSockets {
    shared: Arc<SharedSockets>,
    receiving: [JoinHandle<()>; 2],
}

#[derive(Debug)]
struct SharedSockets {
    inside: UdpSocket,
    outside: UdpSocket,
    /// The same socket inside the tunnel, for sending. Locked because sending without checksum changes an
    /// option of the socket for a moment.
    sender: Mutex<std::net::UdpSocket>,
    /// The same socket outside the tunnel, for sending.
    echoes: std::net::UdpSocket,
    waiting: Mutex<HashMap<u64, Sender<ReceivedAnswer>>>,
    heard: Mutex<HashMap<Ipv4Addr, Instant>>,
    /// When the last question or answer of any node arrived.
    received: Mutex<Option<Instant>>,
}

/// A received answer.
#[derive(Debug)]
struct ReceivedAnswer {
    id: u64,
    /// The digest of the content that the other end received; none for an echo.
    digest: Option<u64>,
    at: Instant,
}

impl Drop for ProbeSockets {
    fn drop(&mut self) {
        self.receiving.iter().for_each(JoinHandle::abort);
    }
}

impl ProbeSockets {
    /// Starts to serve these sockets (see `socket.rs`) on the current async runtime.
    pub(crate) fn start(inside: std::net::UdpSocket, outside: std::net::UdpSocket) -> io::Result<Self> {
        let shared = Arc::new(SharedSockets {
            sender: Mutex::new(inside.try_clone()?),
            echoes: outside.try_clone()?,
            inside: UdpSocket::from_std(inside)?,
            outside: UdpSocket::from_std(outside)?,
            waiting: Mutex::default(),
            heard: Mutex::default(),
            received: Mutex::default(),
        });
        let receiving = [
            tokio::spawn(receive_inside(Arc::clone(&shared))),
            tokio::spawn(receive_outside(Arc::clone(&shared))),
        ];
        Ok(Self { shared, receiving })
    }

    /// Sends these packets to a node and waits until all are answered, at most `patience`.
    pub(super) async fn burst(
        &self,
        to: Number,
        tries: &[ProbePacket],
        patience: Duration,
    ) -> Vec<Option<ProbeReply>> {
        let target = SocketAddr::from((to.hop(), PROBE_PORT));
        let sent = tries.iter().map(|packet| {
            let id = random();
            (id, question(id, packet.size as usize), packet.checked)
        });
        let sent: Vec<_> = sent.collect();
        let send = |(_, bytes, checked): &(u64, Vec<u8>, bool)| self.shared.send(bytes, target, *checked);
        let came = self.exchange(&sent, send, |(id, _, _)| *id, patience).await;
        let answered = came.into_iter().zip(&sent).map(|(came, (_, bytes, _))| {
            let (came, round_trip) = came?;
            Some(ProbeReply { round_trip, intact: came.digest == Some(digest(bytes)) })
        });
        answered.collect()
    }

    /// Whether a host answers ICMP echoes outside the tunnel; up to `count` are sent.
    pub(super) async fn echoes(&self, address: Ipv4Addr, count: usize, patience: Duration) -> bool {
        self.echoes_as(PLAIN_ECHO, address, count, patience).await
    }

    /// Whether a node answers an ICMP echo through the encrypted link; see `host/ruleset/tunnel.rs`.
    pub(super) async fn echoes_encrypted(&self, node: Number, patience: Duration) -> bool {
        self.echoes_as(node.mark(Kind::Encrypted).to_ne_bytes(), node.hop(), 1, patience).await
    }

    async fn echoes_as(&self, label: [u8; 4], address: Ipv4Addr, count: usize, patience: Duration) -> bool {
        let sent: Vec<u64> = (0..count).map(|_| random()).collect();
        let send = |id: &u64| {
            let _ = self.shared.echoes.send_to(&echo_request(label, *id), (address, 0));
        };
        for id in sent {
            let came = self.exchange(&[id], send, |id| *id, patience).await;
            if came.iter().any(Option::is_some) {
                return true;
            }
        }
        false
    }

    /// Whether a question from that node has arrived within this time.
    pub(super) fn has_heard(&self, from: Number, within: Duration) -> bool {
        self.shared.heard().get(&from.hop()).is_some_and(|at| at.elapsed() <= within)
    }

    /// From now on, only a new question from that node counts for [`Self::has_heard`].
    pub(super) fn forget_heard(&self, from: Number) {
        self.shared.heard().remove(&from.hop());
    }

    /// Whether a question or answer of any node has arrived within this time.
    pub(super) fn has_received(&self, within: Duration) -> bool {
        self.shared.received.lock().is_some_and(|at| at.elapsed() <= within)
    }

    async fn exchange<T>(
        &self,
        sent: &[T],
        send: impl Fn(&T),
        id: impl Fn(&T) -> u64,
        patience: Duration,
    ) -> Vec<Option<(ReceivedAnswer, Duration)>> {
        // Each packet is answered at most once.
        let (sender, mut answers) = channel(sent.len().max(1));
        self.shared.waiting().extend(sent.iter().map(|packet| (id(packet), sender.clone())));
        drop(sender);
        let began: Vec<Instant> = sent
            .iter()
            .map(|packet| {
                let now = Instant::now();
                send(packet);
                now
            })
            .collect();
        let mut came: Vec<Option<(ReceivedAnswer, Duration)>> = sent.iter().map(|_| None).collect();
        // The channel closes after the last answer.
        let collect = async {
            while let Some(answer) = answers.recv().await {
                if let Some(at) = sent.iter().position(|packet| id(packet) == answer.id) {
                    let round_trip = answer.at.saturating_duration_since(began[at]);
                    came[at] = Some((answer, round_trip));
                }
            }
        };
        // Answers that have not arrived by then are lost.
        let _ = timeout(patience, collect).await;
        let mut waiting = self.shared.waiting();
        sent.iter().for_each(|packet| drop(waiting.remove(&id(packet))));
        drop(waiting);
        came
    }
}

impl SharedSockets {
    fn waiting(&self) -> MutexGuard<'_, HashMap<u64, Sender<ReceivedAnswer>>> {
        self.waiting.lock()
    }

    fn heard(&self) -> MutexGuard<'_, HashMap<Ipv4Addr, Instant>> {
        self.heard.lock()
    }

    /// Sends a packet; if that fails it counts as lost.
    fn send(&self, bytes: &[u8], target: SocketAddr, checked: bool) {
        let sender = self.sender.lock();
        let switched = if checked { Ok(()) } else { set_checksum(&*sender, false) };
        if switched.is_ok() {
            let _ = sender.send_to(bytes, target);
        }
        if !checked && let Err(error) = set_checksum(&*sender, true) {
            tracing::warn!(%error, "cannot turn UDP checksums on again; probes are sent without them");
        }
    }

    fn take(&self, id: u64, digest: Option<u64>) {
        if let Some(waiting) = self.waiting().remove(&id) {
            // The receiver may be gone.
            let _ = waiting.try_send(ReceivedAnswer { id, digest, at: Instant::now() });
        }
    }
}

async fn receive_inside(shared: Arc<SharedSockets>) {
    let mut bytes = vec![0; PACKET_BYTES];
    loop {
        let (length, from) = match shared.inside.recv_from(&mut bytes).await {
            Ok(received) => received,
            Err(error) => {
                // The link is gone or down. When it is created again, a new socket is opened.
                tracing::debug!(%error, "probes cannot be received");
                tokio::time::sleep(Duration::from_secs(1)).await;
                continue;
            }
        };
        *shared.received.lock() = Some(Instant::now());
        match Packet::read(&bytes[..length]) {
            Some(Packet::Question { id }) => {
                if let SocketAddr::V4(from) = from {
                    shared.heard().insert(*from.ip(), Instant::now());
                }
                // Sent without a checksum, so that it arrives even if this node computes wrong checksums. Its
                // own probes detect that problem.
                shared.send(&answer(id, &bytes[..length]), from, false);
            }
            Some(Packet::Answer { id, digest }) => shared.take(id, Some(digest)),
            None => {}
        }
    }
}

async fn receive_outside(shared: Arc<SharedSockets>) {
    let mut bytes = vec![0; PACKET_BYTES];
    loop {
        match shared.outside.recv_from(&mut bytes).await {
            Ok((length, _)) => {
                if let Some(id) = echo_id(&bytes[..length]) {
                    shared.take(id, None);
                }
            }
            Err(error) => {
                tracing::debug!(%error, "ICMP echoes cannot be received");
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        }
    }
}

/// An ICMP echo request that contains the id.
fn echo_request(label: [u8; 4], id: u64) -> Vec<u8> {
    let mut bytes = [[8, 0, 0, 0], label].concat();
    bytes.extend_from_slice(&id.to_be_bytes());
    let words = bytes.chunks(2).map(|word| u32::from(u16::from_be_bytes([word[0], word[1]])));
    let sum = words.sum::<u32>();
    let folded = (sum & 0xffff) + (sum >> 16);
    let checksum = !((folded & 0xffff) + (folded >> 16));
    bytes[2..4].copy_from_slice(&checksum.to_be_bytes()[2..]);
    bytes
}

/// The id in an ICMP echo reply. A raw socket receives it with the IPv4 header.
fn echo_id(packet: &[u8]) -> Option<u64> {
    let header = usize::from(packet.first()? & 15) * 4;
    let reply = packet.get(header.max(IP_BYTES)..)?;
    let label = reply.get(4..ICMP_BYTES)?;
    let ours =
        *reply.first()? == 0 && (label == PLAIN_ECHO || label.starts_with(&Kind::Encrypted.mark_prefix()));
    reply.get(ICMP_BYTES..)?.first_chunk().filter(|_| ours).map(|id| u64::from_be_bytes(*id))
}

/// A random number, so that outsiders cannot guess the ids of expected answers.
pub(super) fn random() -> u64 {
    RandomState::new().build_hasher().finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_an_echo_comes_back() {
        let mut reply = vec![0x45; 20];
        reply.extend(echo_request(PLAIN_ECHO, 0x0123_4567_89ab_cdef));
        assert_eq!(echo_id(&reply), None, "a request is none");
        reply[20] = 0;
        assert_eq!(echo_id(&reply), Some(0x0123_4567_89ab_cdef));
        assert_eq!(echo_id(&reply[..30]), None);
        // With the checksum included, the sum of all words is zero in ones' complement.
        let words = echo_request(PLAIN_ECHO, 7);
        let sum: u32 = words.chunks(2).map(|word| u32::from(u16::from_be_bytes([word[0], word[1]]))).sum();
        assert_eq!((sum & 0xffff) + (sum >> 16), 0xffff);
    }
}
