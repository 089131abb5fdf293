//! Hands the API the connections that its clients open to the managers' port.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_access::Binding;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio_rustls::server::TlsStream;

/// How many wrong credentials an address may show before it is slowed down.
const FAILURES_FREE: u32 = 20;
/// An address is forgiven when it has shown none for so long.
const FORGIVEN_AFTER: Duration = Duration::from_secs(10);
/// Until then it gets one TLS handshake in this time.
const PAUSE: Duration = Duration::from_millis(100);
const ADDRESSES_MAX: usize = 4096;

/// A client that has yet to say who it is.
#[derive(Debug)]
pub struct ApiClient {
    pub stream: TlsStream<TcpStream>,
    pub address: IpAddr,
    pub binding: Binding,
    pub throttle: Throttle,
}

/// Where they go.
pub type ApiClients = mpsc::Sender<ApiClient>;

/// Keeps addresses that send wrong credentials from using up the CPU with handshakes.
#[derive(Clone, Debug, Default)]
pub struct Throttle(Arc<Mutex<BTreeMap<IpAddr, Failures>>>);

/// The times are uptimes.
#[derive(Debug, Default)]
struct Failures {
    count: u32,
    last: Duration,
    next_turn: Duration,
}

impl Throttle {
    pub fn failed(&self, address: IpAddr, now: Duration) {
        let mut all = self.0.lock();
        if all.len() >= ADDRESSES_MAX {
            all.retain(|_, failures| now.saturating_sub(failures.last) < FORGIVEN_AFTER);
        }
        if all.len() < ADDRESSES_MAX || all.contains_key(&address) {
            let failures = all.entry(address).or_default();
            (failures.count, failures.last) = (failures.count.saturating_add(1), now);
        }
    }

    /// Whether a new connection from this address gets a handshake.
    pub(crate) fn admits(&self, address: IpAddr, now: Duration) -> bool {
        let mut all = self.0.lock();
        match all.get_mut(&address) {
            Some(failures) if now.saturating_sub(failures.last) >= FORGIVEN_AFTER => {
                all.remove(&address);
            }
            Some(failures) if failures.count > FAILURES_FREE && now < failures.next_turn => return false,
            Some(failures) => failures.next_turn = now + PAUSE,
            None => {}
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_address_with_wrong_credentials_is_slowed_down_and_not_for_long() {
        let (throttle, [wrong, other]) =
            (Throttle::default(), [1, 2].map(|last| IpAddr::from([10, 0, 0, last])));
        let admitted = (0..5_000).map(Duration::from_millis).filter(|now| {
            assert!(throttle.admits(other, *now));
            throttle.admits(wrong, *now).then(|| throttle.failed(wrong, *now)).is_some()
        });
        assert_eq!(admitted.count(), 21 + 49);
        assert!((0..100).all(|_| throttle.admits(wrong, Duration::from_secs(15))));
    }
}
