//! Wakes the loop when a freeze or the lease runs out.

use std::os::fd::{AsFd, BorrowedFd};
use std::time::Duration;

use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};

/// A timer on `CLOCK_BOOTTIME`. The timeout of epoll would not count the time in which the host is suspended.
#[derive(Debug)]
pub(super) struct Alarm {
    timer: TimerFd,
    at: Option<Duration>,
}

impl Alarm {
    pub(super) fn new() -> nix::Result<Self> {
        let timer = TimerFd::new(ClockId::CLOCK_BOOTTIME, TimerFlags::TFD_CLOEXEC)?;
        Ok(Self { timer, at: None })
    }

    /// Sets the time since boot from which the descriptor is readable. It stays so until another time is set.
    pub(super) fn set(&mut self, at: Option<Duration>) -> nix::Result<()> {
        match at {
            _ if at == self.at => {}
            Some(at) => {
                let at = at.min(Duration::from_secs(u32::MAX.into()));
                self.timer.set(Expiration::OneShot(at.into()), TimerSetTimeFlags::TFD_TIMER_ABSTIME)?;
            }
            None => self.timer.unset()?,
        }
        self.at = at;
        Ok(())
    }
}

impl AsFd for Alarm {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.timer.as_fd()
    }
}
