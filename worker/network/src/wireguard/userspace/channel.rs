//! A WireGuard session between one key of this node and one of another.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use boringtun::noise::Tunn;
use boringtun::x25519::PublicKey;
use parking_lot::{Mutex, MutexGuard};
use skep_model::TunnelKey;

use crate::wireguard::KEEPALIVE_SECONDS;
use crate::wireguard::own_key::OwnKey;

/// Delay before an unanswered handshake is repeated (WireGuard's REKEY_TIMEOUT).
const RETRY: Duration = Duration::from_secs(5);

/// The session between one of our keys and one key of another node.
pub(super) struct Channel {
    pub(super) own: TunnelKey,
    pub(super) theirs: TunnelKey,
    /// Identifies the channel in received datagrams: the upper 24 bits of their receiver index.
    pub(super) index: u32,
    connected: AtomicBool,
    inner: Mutex<Inner>,
}

/// The state that changes with every packet.
pub(super) struct Inner {
    pub(super) tunn: Tunn,
    /// When we last requested a session.
    asked: Option<Instant>,
    /// When the session was established.
    since: Option<Instant>,
}

impl Channel {
    pub(super) fn new(own: &OwnKey, theirs: TunnelKey, index: u32) -> Self {
        let peer = PublicKey::from(theirs.0);
        let tunn = Tunn::new(own.secret().clone(), peer, None, Some(KEEPALIVE_SECONDS), index, None);
        let inner = Mutex::new(Inner { tunn, asked: None, since: None });
        Self { own: own.public, theirs, index, connected: AtomicBool::new(false), inner }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// Whether a session was established at the last check.
    pub(super) fn is_connected(&self) -> bool {
        self.connected.load(Ordering::Relaxed)
    }

    /// Checks whether a session is established.
    pub(super) fn look(&self, inner: &mut Inner) {
        let connected = inner.tunn.time_since_last_handshake().is_some();
        inner.since = if connected { inner.since.or_else(|| Some(Instant::now())) } else { None };
        self.connected.store(connected, Ordering::Relaxed);
    }

    /// Whether a session has been established for this long.
    pub(super) fn is_settled(&self, time: Duration) -> bool {
        self.lock().since.is_some_and(|since| since.elapsed() >= time)
    }
}

impl Inner {
    /// Whether a session may be requested (again) now; if so, records the time.
    pub(super) fn may_ask(&mut self) -> bool {
        let may = self.asked.is_none_or(|asked| asked.elapsed() >= RETRY);
        if may {
            self.asked = Some(Instant::now());
        }
        may
    }
}

impl fmt::Debug for Channel {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { own, theirs, index, .. } = self;
        out.debug_struct("Channel")
            .field("own", own)
            .field("theirs", theirs)
            .field("index", index)
            .finish_non_exhaustive()
    }
}
