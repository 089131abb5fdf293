//! Encrypts frames from the link and sends them to their destination nodes.

use std::io::ErrorKind;
use std::net::UdpSocket;

use boringtun::noise::TunnResult;

use super::losses::count;
use super::members::Members;
use super::offload::{HEADER, split};
use super::outbox::Outbox;
use super::shared::Shared;
use super::tap::Tap;
use super::vxlan::{self, ENVELOPE};
use crate::host::tunnel::{Kind, Number};

/// Length of an Ethernet header, and the offset of the type of its content.
pub(super) const ETHERNET: usize = 14;
const CONTENT: usize = 12;
const IPV4: [u8; 2] = [0x08, 0x00];
const IPV6: [u8; 2] = [0x86, 0xdd];
/// Number of frames processed before other work gets a turn.
const TURN: usize = 64;

/// The sending side.
#[derive(Debug)]
pub(super) struct Encryptor {
    own: Number,
    read: Vec<u8>,
    /// Room for an envelope, and a frame.
    frame: Vec<u8>,
    sealed: Vec<u8>,
}

impl Encryptor {
    pub(super) fn new(own: Number) -> Self {
        // A frame is at most as long as the largest packet with its header; 148 is the length of a handshake.
        let frame = ETHERNET + 65_536;
        let [read, frame, sealed] = [HEADER, ENVELOPE, ENVELOPE + 148].map(|more| vec![0; frame + more]);
        Self { own, read, frame, sealed }
    }

    /// Sends the waiting frames; returns false if the link is gone.
    pub(super) fn work(&mut self, tap: &Tap, socket: &UdpSocket, port: u16, shared: &Shared) -> bool {
        let members = shared.members();
        let mut outbox = Outbox::new(socket, &shared.losses);
        for _ in 0..TURN {
            let length = match tap.read(&mut self.read) {
                Ok(length) => length,
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => return false,
            };
            if self.seal(&members, length, port, &mut outbox).is_none() {
                count(&shared.losses.unsent);
            }
        }
        outbox.flush();
        true
    }

    /// Encrypts the bytes that were read and queues them; none if they are for no known node.
    fn seal(&mut self, members: &Members, length: usize, port: u16, outbox: &mut Outbox<'_>) -> Option<()> {
        let read = self.read.get(..length)?;
        let header = read.get(HEADER..HEADER + ETHERNET)?;
        content_type(header)?;
        let number = Number::of_mac(Kind::Encrypted, header.get(..6)?)?;
        let member = members.get(number)?;
        let way = member.way();
        split(read, (&mut self.frame, ENVELOPE), |whole| {
            let packet = vxlan::wrap(whole, self.own, number)?;
            // Without a session the packet waits in the channel, and a request for a session is sent instead.
            let sealed = way.lock().tunn.encapsulate(packet, &mut self.sealed);
            match sealed {
                TunnResult::WriteToNetwork(datagram) => outbox.push(member.target(port), datagram),
                TunnResult::Done => {}
                _ => return None,
            }
            Some(())
        })
    }
}

/// The type of a frame's content; none unless it is IP.
pub(super) fn content_type(frame: &[u8]) -> Option<[u8; 2]> {
    [IPV4, IPV6].into_iter().find(|known| frame.get(CONTENT..ETHERNET) == Some(known))
}
