//! Encrypts frames from the link and sends them to their destination nodes.

use std::io::ErrorKind;
use std::net::UdpSocket;

use boringtun::noise::TunnResult;

use super::losses::count;
use super::members::Members;
use super::outbox::Outbox;
use super::shared::Shared;
use super::tap::Tap;
use super::vxlan::{self, ENVELOPE};
use crate::host::tunnel::{Kind, Number};

/// Length of an Ethernet header, and the offset of the type of its content.
pub(super) const ETHERNET: usize = 14;
const CONTENT: usize = 12;
pub(super) const IPV4: [u8; 2] = [0x08, 0x00];
pub(super) const IPV6: [u8; 2] = [0x86, 0xdd];
/// Number of frames processed before other work gets a turn.
const TURN: usize = 64;

/// The sending side.
#[derive(Debug)]
pub(super) struct Encryptor {
    own: Number,
    /// Room for an envelope, and a frame.
    frame: Vec<u8>,
    sealed: Vec<u8>,
}

impl Encryptor {
    pub(super) fn new(own: Number) -> Self {
        // A frame is at most as long as the largest packet with its header; 148 is the length of a handshake.
        let longest = ENVELOPE + ETHERNET + 65_536;
        Self { own, frame: vec![0; longest], sealed: vec![0; longest + 148] }
    }

    /// Sends the waiting frames; returns false if the link is gone.
    pub(super) fn work(&mut self, tap: &Tap, socket: &UdpSocket, port: u16, shared: &Shared) -> bool {
        let members = shared.members();
        let mut outbox = Outbox::new(socket, &shared.losses);
        for _ in 0..TURN {
            let length = match tap.read(self.frame.get_mut(ENVELOPE..).unwrap_or_default()) {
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

    /// Encrypts the frame of this length and queues it; none if it is for no known node.
    fn seal(&mut self, members: &Members, length: usize, port: u16, outbox: &mut Outbox<'_>) -> Option<()> {
        let whole = self.frame.get_mut(..ENVELOPE + length)?;
        let header = whole.get(ENVELOPE..ENVELOPE + ETHERNET)?;
        content_type(header)?;
        let number = Number::of_mac(Kind::Encrypted, header.get(..6)?)?;
        let member = members.get(number)?;
        let packet = match member.reads_vxlan {
            true => vxlan::wrap(whole, self.own, number)?,
            false => whole.get(ENVELOPE + ETHERNET..)?,
        };
        // Without a session the packet waits in the channel, and a request for a session is sent instead.
        match member.way().lock().tunn.encapsulate(packet, &mut self.sealed) {
            TunnResult::WriteToNetwork(datagram) => outbox.push(member.target(port), datagram),
            TunnResult::Done => {}
            _ => return None,
        }
        Some(())
    }
}

/// The type of a frame's content; none unless it is IP.
pub(super) fn content_type(frame: &[u8]) -> Option<[u8; 2]> {
    [IPV4, IPV6].into_iter().find(|known| frame.get(CONTENT..ETHERNET) == Some(known))
}
