//! The two loops that move packets between the link and the socket.

use std::net::UdpSocket;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::eventfd::EventFd;

use super::decrypt::Decryptor;
use super::encrypt::Encryptor;
use super::shared::Shared;
use super::tap::Tap;

/// How often timers are checked; WireGuard's own timers have a resolution of a second.
const TICK: Duration = Duration::from_millis(250);

/// Returns on `stop`, or when the link is deleted.
pub(super) fn send_out(
    mut outward: Encryptor,
    tap: &Tap,
    socket: &UdpSocket,
    port: u16,
    shared: &Shared,
    stop: &EventFd,
) {
    while waits(tap.as_fd(), stop, None) {
        if !outward.work(tap, socket, port, shared) {
            return;
        }
    }
}

pub(super) fn take_in(mut inward: Decryptor<'_>, stop: &EventFd) {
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
pub(super) fn waits(source: BorrowedFd<'_>, stop: &EventFd, until: Option<Instant>) -> bool {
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
