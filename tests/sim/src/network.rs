//! The simulated network. Each ordered pair of nodes has its own link, so that a connection can be cut in one
//! direction.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use skep_runtime::sim::spawn_outside;

use crate::chance::Chance;
use crate::site::Site;

/// How often a cut connection checks whether the link works again.
const LOOK: Duration = Duration::from_millis(50);
/// How long a cut connection waits for the link before it breaks.
const PATIENCE: Duration = Duration::from_secs(4);
/// Delay of a retransmission.
const AGAIN: Duration = Duration::from_millis(150);
/// How long a sender waits in vain if a message is lost.
const SILENCE: Duration = Duration::from_secs(20);

/// On a connection, all later bytes wait for a delayed packet. So delays are this many times rarer there than
/// for single messages.
const STRAGGLERS_RARER: u64 = 8;
/// Minimum and maximum delay of a straggler.
const STRAGGLES: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(9));

/// The state of one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    /// Minimum delay.
    pub(crate) shortest: Duration,
    /// Maximum delay. Messages can overtake each other.
    pub(crate) longest: Duration,
    /// Probability that a message is lost, in 1/100,000.
    pub(crate) loss: u64,
    /// Probability that a message arrives twice, in 1/100,000.
    pub(crate) doubled: u64,
    /// Probability that a message is a straggler, in 1/100,000: packets are resent again and again, so that
    /// it arrives seconds late, when its sender may have given up.
    pub(crate) straggling: u64,
    /// Whether nothing gets through.
    pub(crate) cut: bool,
}

/// A link without faults.
pub(crate) const GOOD: Link = Link {
    shortest: Duration::from_micros(300),
    longest: Duration::from_millis(3),
    loss: 0,
    doubled: 0,
    straggling: 0,
    cut: false,
};

/// All links. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    links: Arc<Mutex<BTreeMap<(Site, Site), Link>>>,
    chance: Chance,
}

impl Network {
    /// A network without faults.
    pub(crate) fn new(chance: Chance) -> Self {
        Self { links: Arc::default(), chance }
    }

    /// The link from one node to another.
    pub(crate) fn link(&self, from: Site, to: Site) -> Link {
        self.links.lock().get(&(from, to)).copied().unwrap_or(GOOD)
    }

    /// Changes a link.
    pub(crate) fn change(&self, from: Site, to: Site, change: impl FnOnce(&mut Link)) {
        change(self.links.lock().entry((from, to)).or_insert(GOOD));
    }

    /// Repairs all links.
    pub(crate) fn heal(&self) {
        self.links.lock().clear();
    }

    /// Transports a message. Returns false if it was lost.
    pub(crate) async fn carry(&self, from: Site, to: Site) -> bool {
        let link = self.link(from, to);
        let lost = self.chance.hits(link.loss);
        tokio::time::sleep(self.chance.between(link.shortest, link.longest)).await;
        if link.straggling > 0 && self.chance.hits(link.straggling) {
            tokio::time::sleep(self.chance.between(STRAGGLES.0, STRAGGLES.1)).await;
        }
        // A message is also lost if the link is cut while the message is on its way.
        !lost && !link.cut && !self.link(from, to).cut
    }

    /// The number of copies of a message that arrive, unless they are lost.
    pub(crate) fn copies(&self, from: Site, to: Site) -> usize {
        1 + usize::from(self.chance.hits(self.link(from, to).doubled))
    }

    /// Transports the next piece of a connection. Lost pieces are resent, and a cut link is waited for.
    /// Returns false if the connection broke.
    pub(crate) async fn stream(&self, from: Site, to: Site) -> bool {
        let link = self.link(from, to);
        tokio::time::sleep(self.chance.between(link.shortest, link.longest)).await;
        if self.chance.hits(link.loss) {
            tokio::time::sleep(AGAIN).await;
        }
        let mut waited = Duration::ZERO;
        while self.link(from, to).cut {
            if waited > PATIENCE {
                return false;
            }
            waited += LOOK;
            tokio::time::sleep(LOOK).await;
        }
        true
    }

    /// Transports the next bytes of a TCP connection: like `stream`, but sometimes they are stragglers.
    /// Returns false if the connection broke.
    pub(crate) async fn bytes(&self, from: Site, to: Site) -> bool {
        let straggling = self.link(from, to).straggling / STRAGGLERS_RARER;
        if straggling > 0 && self.chance.hits(straggling) {
            tokio::time::sleep(self.chance.between(STRAGGLES.0, STRAGGLES.1)).await;
        }
        self.stream(from, to).await
    }

    /// Sends a request and waits for the answer. `serve` runs when the request arrives, and returns the work
    /// that answers it, or `None` if nothing runs there. Returns `None` if there is no answer: at once if
    /// nothing runs there, or after a long time if a message was lost.
    pub(crate) async fn exchange<T: Send + 'static>(
        &self,
        from: Site,
        to: Site,
        serve: impl FnOnce() -> Option<JoinHandle<T>> + Send + 'static,
    ) -> Option<T> {
        let (reply, answer) = oneshot::channel();
        let network = self.clone();
        spawn_outside(async move {
            match network.both_ways(from, to, serve).await {
                Some(Some(result)) => drop(reply.send(result)),
                Some(None) => {}
                None => tokio::time::sleep(SILENCE).await,
            }
        });
        answer.await.ok()
    }

    /// Returns `None` if a message was lost, and `Some(None)` if nothing runs there.
    async fn both_ways<T: Send + 'static>(
        &self,
        from: Site,
        to: Site,
        serve: impl FnOnce() -> Option<JoinHandle<T>>,
    ) -> Option<Option<T>> {
        if !self.carry(from, to).await {
            return None;
        }
        let Some(serving) = serve() else { return Some(None) };
        let result = serving.await.ok()?;
        self.carry(to, from).await.then_some(Some(result))
    }
}
