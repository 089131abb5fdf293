//! Records the packets between the lab's hosts.

use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, setsockopt, socket, sockopt,
};
use nix::sys::time::{TimeVal, TimeValLike};

use skep_model::limits;

use super::{Lab, inside};

/// Records the packets between the hosts, on the lab's client, which forwards them.
pub(crate) struct Wire {
    stop: Arc<AtomicBool>,
    thread: std::thread::JoinHandle<Vec<Vec<u8>>>,
}

impl Wire {
    /// Starts to record.
    pub(crate) fn tap(lab: &Lab) -> Self {
        let socket: OwnedFd = inside(&lab.client, || {
            let all = SockProtocol::EthAll;
            socket(AddressFamily::Packet, SockType::Raw, SockFlag::SOCK_CLOEXEC, all).unwrap()
        });
        setsockopt(&socket, sockopt::ReceiveTimeout, &TimeVal::milliseconds(50)).unwrap();
        setsockopt(&socket, sockopt::RcvBufForce, &(64 << 20)).unwrap();
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let listen = move || {
            let mut frames = Vec::new();
            let mut frame = vec![0; 70_000];
            loop {
                match recv(socket.as_raw_fd(), &mut frame, MsgFlags::empty()) {
                    Ok(length) => frames.push(frame[..length].to_vec()),
                    // Everything that arrived before the stop is read first.
                    Err(_) if stopped.load(Ordering::Relaxed) => return frames,
                    Err(_) => {}
                }
            }
        };
        Self { stop, thread: std::thread::spawn(listen) }
    }

    /// Stops, and returns all recorded frames.
    pub(crate) fn end(self) -> Vec<Vec<u8>> {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().unwrap()
    }
}

/// Number of UDP frames to this port, without the nodes' probes on the unencrypted link, which are not
/// packets of containers.
pub(crate) fn to_port(frames: &[Vec<u8>], port: u16) -> usize {
    let is =
        |frame: &&Vec<u8>| frame.get(23) == Some(&17) && frame.get(36..38) == Some(&port.to_be_bytes()[..]);
    frames.iter().filter(is).filter(|frame| !is_of_probe(frame)).count()
}

/// Whether a frame carries a probe, a node's echo, or the ICMP error with which a host without a daemon refuses one.
fn is_of_probe(frame: &[u8]) -> bool {
    let ports = [limits::PROBE_PORT.to_be_bytes(); 2].concat();
    // The ports follow the headers of Ethernet, IP, UDP and VXLAN, and the inner ones of Ethernet and IP. An error
    // adds its own header and the IP header of the refused packet.
    let at = if frame.get(73) == Some(&1) { 84 + 8 + 20 } else { 84 };
    // Our echoes and their replies have the identifier "sk".
    let is_echo =
        frame.get(73) == Some(&1) && matches!(frame.get(84..90), Some([0 | 8, 0, _, _, b's', b'k']));
    is_echo || frame.get(at..at + 4) == Some(&ports[..])
}

/// Number of frames that contain the text unencrypted.
pub(crate) fn showing(frames: &[Vec<u8>], text: &str) -> usize {
    let shows = |frame: &&Vec<u8>| frame.windows(text.len()).any(|part| part == text.as_bytes());
    frames.iter().filter(shows).count()
}
