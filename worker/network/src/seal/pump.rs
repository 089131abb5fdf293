//! The threads that move packets between the link and the socket.

use std::net::{SocketAddrV4, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::eventfd::{EfdFlags, EventFd};
use nix::sys::socket::{setsockopt, sockopt};

use super::decrypt::Decryptor;
use super::encrypt::Encryptor;
use super::shared::Shared;
use super::tap::Tap;
use crate::host::tunnel::{Number, OuterAddress};
use crate::{NetworkError, Result};

/// How often timers are checked; WireGuard's own timers have a resolution of a second.
const TICK: Duration = Duration::from_millis(250);
/// Size of the receive buffer in bytes: what arrives in some 30 ms at a gigabit per second.
const RECEIVE_BYTES: usize = 4 << 20;

/// Encrypts and decrypts until it is dropped. Its threads run in the network namespace of the thread that
/// started it.
#[derive(Debug)]
pub(super) struct Pump {
    /// The values that it was started with: the link's index, this node's number and its outer address.
    pub(super) of: (u32, Number, OuterAddress),
    stop: Arc<EventFd>,
    threads: Vec<JoinHandle<()>>,
}

impl Pump {
    /// Opens the link and the UDP port, and starts the threads.
    ///
    /// # Errors
    /// When this host does not have the address, another program uses the port, or the link cannot be opened.
    pub(super) fn start(name: &str, of: (u32, Number, OuterAddress), shared: &Arc<Shared>) -> Result<Self> {
        let (_, own, outer) = of;
        let at = SocketAddrV4::new(outer.address, outer.port);
        let failure = |source| NetworkError::Sealed { at, source };
        let socket = Arc::new(UdpSocket::bind(at).map_err(failure)?);
        setsockopt(&socket, sockopt::RcvBufForce, &RECEIVE_BYTES)
            .or_else(|_| setsockopt(&socket, sockopt::RcvBuf, &RECEIVE_BYTES))
            .map_err(|errno| failure(errno.into()))?;
        if let Err(error) = setsockopt(&socket, sockopt::UdpGroSegment, &true) {
            tracing::debug!(%error, "the kernel does not combine received datagrams");
        }
        let tap = Arc::new(Tap::open(name)?);
        let stop =
            Arc::new(EventFd::from_flags(EfdFlags::EFD_CLOEXEC).map_err(|errno| failure(errno.into()))?);
        let mut pump = Self { of, stop, threads: Vec::new() };
        let parts = || (Arc::clone(&tap), Arc::clone(&socket), Arc::clone(shared), Arc::clone(&pump.stop));
        let (out_parts, in_parts) = (parts(), parts());
        let outward = Builder::new().name("skep-seal-out".into()).spawn(move || {
            let (tap, socket, shared, stop) = out_parts;
            send_out(&tap, &socket, outer.port, &shared, &stop);
        });
        pump.threads.push(outward.map_err(failure)?);
        let inward = Builder::new().name("skep-seal-in".into()).spawn(move || {
            let (tap, socket, shared, stop) = in_parts;
            take_in(Decryptor::new(&tap, &socket, &shared, own, outer.port), &stop);
        });
        pump.threads.push(inward.map_err(failure)?);
        Ok(pump)
    }

    /// Whether both threads still run. They stop when the link is deleted.
    pub(super) fn works(&self) -> bool {
        self.threads.iter().all(|thread| !thread.is_finished())
    }
}

impl Drop for Pump {
    fn drop(&mut self) {
        if let Err(error) = self.stop.write(1) {
            tracing::error!(%error, "cannot stop the threads of the encrypted link");
            return;
        }
        for thread in self.threads.drain(..) {
            if thread.join().is_err() {
                tracing::error!("a thread of the encrypted link panicked");
            }
        }
    }
}

fn send_out(tap: &Tap, socket: &UdpSocket, port: u16, shared: &Shared, stop: &EventFd) {
    let mut outward = Encryptor::new();
    while waits(tap.as_fd(), stop, None) {
        if !outward.work(tap, socket, port, shared) {
            return;
        }
    }
}

fn take_in(mut inward: Decryptor<'_>, stop: &EventFd) {
    let mut next = Instant::now();
    let socket = inward.socket;
    while waits(socket.as_fd(), stop, Some(next)) {
        inward.work();
        if Instant::now() >= next {
            inward.tick();
            next = Instant::now() + TICK;
        }
    }
}

/// Waits until there is something to read or the time has come; returns false when the thread should stop.
fn waits(source: BorrowedFd<'_>, stop: &EventFd, until: Option<Instant>) -> bool {
    let mut watched = [PollFd::new(source, PollFlags::POLLIN), PollFd::new(stop.as_fd(), PollFlags::POLLIN)];
    let left = until.map(|until| until.saturating_duration_since(Instant::now()));
    // One millisecond late is better than waking up many times too early.
    let timeout = left.map_or(PollTimeout::NONE, |left| {
        PollTimeout::try_from(left + Duration::from_millis(1)).unwrap_or(PollTimeout::MAX)
    });
    let waited = poll(&mut watched, timeout);
    let stopped = watched[1].revents().is_some_and(|events| !events.is_empty());
    let failed = waited.is_err_and(|error| error != nix::errno::Errno::EINTR);
    !stopped && !failed
}
