//! Receives datagrams from other nodes, decrypts them and writes them to the link. Also does handshakes and
//! periodic work.

use std::io::IoSliceMut;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::ops::Range;
use std::os::fd::AsRawFd;

use boringtun::noise::{Packet, Tunn, TunnResult};
use nix::errno::Errno;
use nix::sys::socket::{ControlMessageOwned, MsgFlags, SockaddrIn, recvmsg};

use super::channel::Channel;
use super::encrypt::{ETHERNET, content_type};
use super::losses::count;
use super::member::Member;
use super::members::Members;
use super::offload::Merger;
use super::shared::Shared;
use super::tap::Tap;
use super::vxlan::{self, ENVELOPE};
use crate::host::tunnel::{Kind, Number};

/// Number of receptions before other work gets a turn.
const TURN: usize = 16;
/// Longest datagram in bytes, also for several that the kernel returns together.
const BYTES_MAX: usize = 65_536;

/// The receiving side.
#[derive(Debug)]
pub(super) struct Decryptor<'a> {
    pub(super) tap: &'a Tap,
    pub(super) socket: &'a UdpSocket,
    pub(super) shared: &'a Shared,
    pub(super) own: Number,
    pub(super) port: u16,
    received: Vec<u8>,
    /// A decrypted packet.
    packet: Vec<u8>,
    merger: Merger,
}

impl<'a> Decryptor<'a> {
    pub(super) fn new(
        tap: &'a Tap,
        socket: &'a UdpSocket,
        shared: &'a Shared,
        own: Number,
        port: u16,
    ) -> Self {
        let (received, packet) = (vec![0; BYTES_MAX], vec![0; BYTES_MAX]);
        Self { tap, socket, shared, own, port, received, packet, merger: Merger::default() }
    }

    /// Processes the datagrams that have arrived.
    pub(super) fn work(&mut self) {
        let shared = self.shared;
        let members = shared.members();
        for _ in 0..TURN {
            let mut received = std::mem::take(&mut self.received);
            let came = receive(self.socket, &mut received);
            if let Ok(Some((from, length, size))) = came {
                let datagrams = received.get(..length).unwrap_or_default().chunks(size.max(1));
                match members.at(from) {
                    Some((number, member)) => {
                        datagrams.for_each(|datagram| self.open(&members, number, member, datagram));
                    }
                    None => datagrams.for_each(|_| count(&shared.losses.strangers)),
                }
            }
            self.received = received;
            if came == Err(Errno::EAGAIN) {
                break;
            }
        }
        self.merger.flush(|frame| write(self.tap, shared, frame));
    }

    /// Decrypts a datagram from a node.
    fn open(&mut self, members: &Members, number: Number, member: &Member, datagram: &[u8]) {
        let named = |index| members.channel(number, index);
        let opened = match Tunn::parse_incoming_packet(datagram) {
            // It does not name a channel. Only the key that it was made for can read its first bytes.
            Ok(Packet::HandshakeInit(_)) => {
                member.channels.iter().any(|channel| self.decapsulate(channel, number, member, datagram))
            }
            Ok(Packet::HandshakeResponse(response)) => named(response.receiver_idx)
                .is_some_and(|channel| self.decapsulate(channel, number, member, datagram)),
            Ok(Packet::PacketCookieReply(cookie)) => named(cookie.receiver_idx)
                .is_some_and(|channel| self.decapsulate(channel, number, member, datagram)),
            Ok(Packet::PacketData(data)) => named(data.receiver_idx)
                .is_some_and(|channel| self.decapsulate(channel, number, member, datagram)),
            Err(_) => false,
        };
        if !opened {
            count(&self.shared.losses.refused);
        }
    }

    /// Returns false if the datagram was not encrypted with the channel's keys.
    fn decapsulate(&mut self, channel: &Channel, number: Number, member: &Member, datagram: &[u8]) -> bool {
        let mut inner = channel.lock();
        let space = &mut self.packet;
        match inner.tunn.decapsulate(Some(member.address.into()), datagram, space) {
            TunnResult::Done => {}
            TunnResult::WriteToTunnelV4(packet, _) => {
                let length = packet.len();
                match vxlan::unwrap(packet, number, self.own).and_then(content_type) {
                    Some(content) => self.deliver(number, content, ENVELOPE + ETHERNET..length),
                    None => count(&self.shared.losses.refused),
                }
            }
            // An envelope is always IPv4.
            TunnResult::WriteToTunnelV6(..) => count(&self.shared.losses.refused),
            TunnResult::WriteToNetwork(answer) => {
                send(self.socket, self.shared, member.target(self.port), answer);
                // Packets that were waiting for the session.
                while let TunnResult::WriteToNetwork(waiting) = inner.tunn.decapsulate(None, &[], space) {
                    send(self.socket, self.shared, member.target(self.port), waiting);
                }
            }
            TunnResult::Err(_) => return false,
        }
        if !channel.is_connected() {
            channel.look(&mut inner);
        }
        true
    }

    /// Hands this part of the decrypted bytes to the kernel, as a frame from the node that has encrypted it.
    fn deliver(&mut self, from: Number, content: [u8; 2], packet: Range<usize>) {
        let mut header = [0; ETHERNET];
        header[..6].copy_from_slice(&self.own.mac(Kind::Encrypted));
        header[6..12].copy_from_slice(&from.mac(Kind::Encrypted));
        header[12..].copy_from_slice(&content);
        let packet = self.packet.get(packet).unwrap_or_default();
        self.merger.push(&header, packet, |frame| write(self.tap, self.shared, frame));
    }

    /// Requests missing sessions, renews old ones in time, and sends keepalive messages.
    pub(super) fn tick(&mut self) {
        let members = self.shared.members();
        for (_, member) in members.iter() {
            for channel in &member.channels {
                let mut inner = channel.lock();
                let target = member.target(self.port);
                if let TunnResult::WriteToNetwork(datagram) = inner.tunn.update_timers(&mut self.packet) {
                    send(self.socket, self.shared, target, datagram);
                }
                channel.look(&mut inner);
                let is_active = std::sync::Arc::ptr_eq(channel, &member.active);
                if is_active
                    && !channel.is_connected()
                    && inner.may_ask()
                    && let TunnResult::WriteToNetwork(datagram) =
                        inner.tunn.format_handshake_initiation(&mut self.packet, true)
                {
                    send(self.socket, self.shared, target, datagram);
                }
            }
        }
    }
}

fn write(tap: &Tap, shared: &Shared, frame: &[u8]) {
    // Fails if the link is down.
    if tap.write(frame).is_err() {
        count(&shared.losses.unsent);
    }
}

fn send(socket: &UdpSocket, shared: &Shared, target: SocketAddrV4, datagram: &[u8]) {
    if socket.send_to(datagram, target).is_err() {
        count(&shared.losses.unsent);
    }
}

/// Returns the sender, the number of bytes received, and the size of each datagram in them except the last.
/// None if the sender has no address.
fn receive(socket: &UdpSocket, bytes: &mut [u8]) -> Result<Option<(Ipv4Addr, usize, usize)>, Errno> {
    let mut space = nix::cmsg_space!(i32);
    let mut slices = [IoSliceMut::new(bytes)];
    let message =
        recvmsg::<SockaddrIn>(socket.as_raw_fd(), &mut slices, Some(&mut space), MsgFlags::MSG_DONTWAIT)?;
    let mut size = message.bytes;
    for control in message.cmsgs().into_iter().flatten() {
        if let ControlMessageOwned::UdpGroSegments(segment) = control {
            size = usize::try_from(segment).unwrap_or(size);
        }
    }
    Ok(message.address.map(|address| (address.ip(), message.bytes, size)))
}
