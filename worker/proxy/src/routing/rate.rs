//! Limits the requests of each client, with the generic cell rate algorithm: one point in time for each client.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::{RateLimit, limits};

/// The clients that are kept before the first search for those who can be forgotten.
const CLIENTS_FEW: usize = 256;

pub(crate) struct RateLimiter {
    pub(super) limit: RateLimit,
    clients: Mutex<Clients>,
}

#[derive(Default)]
struct Clients {
    /// When each has its whole burst again.
    rested_at: HashMap<IpAddr, Instant>,
    /// With more, they are thinned out.
    room: usize,
}

impl RateLimiter {
    pub(super) fn new(limit: RateLimit) -> Self {
        Self { limit, clients: Mutex::default() }
    }

    /// Counts a request, or returns how long the client must wait.
    pub(crate) fn admit(&self, client: IpAddr, now: Instant) -> Result<(), Duration> {
        let RateLimit { interval, burst } = self.limit;
        let mut clients = self.clients.lock();
        if clients.rested_at.len() >= clients.room {
            clients.thin_out(now);
        }
        let rested_at = clients.rested_at.entry(subscriber(client)).or_insert(now);
        let used = rested_at.saturating_duration_since(now);
        let wait = used.saturating_sub(interval.saturating_mul(burst.saturating_sub(1)));
        if !wait.is_zero() {
            return Err(wait);
        }
        *rested_at = now.checked_add(used.saturating_add(interval)).unwrap_or(*rested_at);
        Ok(())
    }
}

impl Clients {
    /// Forgets those who have rested. If too many remain, those who have used the least go too.
    fn thin_out(&mut self, now: Instant) {
        let mut times: Vec<Instant> = self.rested_at.values().copied().collect();
        let excess = times.len().checked_sub(limits::RATE_LIMITED_CLIENTS / 2 + 1);
        let line = excess.map_or(now, |excess| now.max(*times.select_nth_unstable(excess).1));
        self.rested_at.retain(|_, rested_at| *rested_at > line);
        self.room = CLIENTS_FEW.max(2 * self.rested_at.len());
        self.rested_at.shrink_to(self.room);
    }
}

/// What stands for a client: with IPv6, one subscriber has a whole /64.
pub(crate) fn subscriber(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        IpAddr::V4(_) => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn a_burst_passes_and_then_one_request_in_each_interval() {
        let (limiter, now) = (RateLimiter::new(RateLimit { interval: SECOND, burst: 3 }), Instant::now());
        let admit = |client: &str, seconds| limiter.admit(client.parse().unwrap(), now + SECOND * seconds);
        assert_eq!(
            [0, 0, 0, 0, 1, 1].map(|at| admit("2001:db8::1", at).is_ok()),
            [true, true, true, false, true, false]
        );
        assert_eq!([admit("2001:db8::2", 1), admit("2001:db8:1::1", 1)], [Err(SECOND), Ok(())]);
        assert_eq!([100; 4].map(|at| admit("2001:db8::1", at).is_ok()), [true, true, true, false]);
    }

    #[test]
    fn a_crowd_takes_bounded_memory_and_frees_no_heavy_client() {
        let (limiter, now) = (RateLimiter::new(RateLimit { interval: SECOND, burst: 2 }), Instant::now());
        let heavy = IpAddr::from([192, 0, 2, 1]);
        assert_eq!([heavy; 2].map(|client| limiter.admit(client, now)), [Ok(()); 2]);
        for number in 0..3 * limits::RATE_LIMITED_CLIENTS as u32 {
            assert_eq!(limiter.admit(number.to_be_bytes().into(), now), Ok(()));
        }
        assert!(limiter.clients.lock().rested_at.len() <= limits::RATE_LIMITED_CLIENTS);
        assert_eq!(limiter.admit(heavy, now), Err(SECOND));
    }
}
