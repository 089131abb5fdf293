//! Measures the paths to all other nodes in the background.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use skep_model::limits::PROBE_PERIOD;
use skep_model::{NodeId, PathReport};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::task::{JoinHandle, JoinSet};

use super::ProbeTargets;
use super::liveness::Liveness;
use super::measure::{Target, measure};
use super::probe_sockets::{ProbeSockets, random};
use crate::host::HostThread;
use crate::kernel::conntrack_usage;

/// Number of paths that are measured at the same time.
const AT_ONCE: usize = 32;
/// Delay before a new node is probed the first time, because it may learn about this node a little later.
const FIRST: Duration = Duration::from_secs(1);
/// Delay before a path that lost packets is tried again. Only the second failure counts.
const AGAIN: Duration = Duration::from_secs(3);
/// Number of such quick attempts. They tell managers soon if the loss was short.
const AGAIN_TIMES: u32 = 40;
// A daemon answers no probes while it restarts. Afterwards its node must not count as unreachable.
const _: () = assert!(AGAIN.as_secs() * AGAIN_TIMES as u64 >= skep_model::deadlines::RESTART_GRACE.as_secs());
/// A path to a node that has fallen silent is measured within this time, so that the alert about it has the right cause.
const AFTER_SILENCE: Duration = Duration::from_secs(10);
/// How recent a node's probe must be to count as heard, when all nodes probe at the same time.
const HEARD_NOW: Duration = Duration::from_secs(3);
/// Interval of attempts to find out whether a path with a small MTU has been repaired although routers
/// reported otherwise. Each time, all connections of the host have to discover their path MTU again.
const FORGET_PERIOD: Duration = Duration::from_secs(300);
/// Interval of checks of the connection tracking table.
const ROOM_PERIOD: Duration = Duration::from_secs(60);

/// Probes the paths to all other nodes.
#[derive(Debug)]
pub(crate) struct Prober {
    shared: Arc<SharedProber>,
    probing: [JoinHandle<()>; 2],
}

#[derive(Debug)]
struct SharedProber {
    host: Weak<HostThread>,
    state: Mutex<ProberState>,
    /// The last measured paths, with a version that grows with each change.
    known: watch::Sender<(u64, BTreeMap<NodeId, PathReport>)>,
    changed: Notify,
    liveness_changed: Notify,
    room: Arc<Semaphore>,
}

#[derive(Debug, Default)]
struct ProberState {
    targets: Option<ProbeTargets>,
    probe_sockets: Option<Arc<ProbeSockets>>,
    /// When each path is probed next.
    due: BTreeMap<NodeId, Instant>,
    /// Paths that lost some or all packets, with the number of attempts.
    suspected: BTreeMap<NodeId, u32>,
    /// When the measurement that counts for each path began.
    began: BTreeMap<NodeId, Instant>,
}

impl ProberState {
    /// Notes a measurement, unless a later one has overtaken it: one that waits for lost packets takes longer.
    fn accept(&mut self, peer: NodeId, began: Instant) -> bool {
        let latest = self.began.entry(peer).or_insert(began);
        *latest = began.max(*latest);
        *latest == began
    }
}

impl Drop for Prober {
    fn drop(&mut self) {
        self.probing.iter().for_each(JoinHandle::abort);
    }
}

impl Prober {
    /// Starts on the current async runtime, with nothing to probe.
    pub(crate) fn start(host: &Arc<HostThread>) -> Self {
        let shared = Arc::new(SharedProber {
            host: Arc::downgrade(host),
            state: Mutex::default(),
            known: watch::Sender::new((0, BTreeMap::new())),
            changed: Notify::new(),
            liveness_changed: Notify::new(),
            room: Arc::new(Semaphore::new(AT_ONCE)),
        });
        let probing =
            [tokio::spawn(run(Arc::clone(&shared))), tokio::spawn(watch_liveness(Arc::clone(&shared)))];
        Self { shared, probing }
    }

    /// Changes what is probed.
    pub(crate) async fn follow(&self, targets: Option<ProbeTargets>) {
        self.shared.follow(targets).await;
    }

    /// See [`crate::Network::next_paths`].
    pub(crate) async fn next(&self, seen: u64) -> (u64, Vec<PathReport>) {
        let mut known = self.shared.known.subscribe();
        let is_new = known.wait_for(|(version, _)| *version > seen).await.is_ok();
        if !is_new {
            // The sender lives as long as this value.
            std::future::pending::<()>().await;
        }
        let now = known.borrow();
        (now.0, now.1.values().cloned().collect())
    }

    /// Measures all paths now.
    pub(crate) async fn measure_all(&self) -> Vec<PathReport> {
        self.shared.open_station().await;
        self.shared.forget_small_paths().await;
        let targets = self.shared.targets(|_| true, HEARD_NOW);
        let began = Instant::now();
        let mut measured = self.shared.measure(targets).await;
        for path in &measured {
            self.shared.believe(path, began).await;
        }
        // Checked when all measurements are done, because other nodes may have started later.
        self.shared.hear(&mut measured);
        measured
    }

    /// Stops probing and answering.
    pub(crate) fn stop(&self) {
        *self.shared.state() = ProberState::default();
    }
}

async fn run(shared: Arc<SharedProber>) {
    let mut room_due = Instant::now() + ROOM_PERIOD;
    let mut forget_due = Instant::now() + FORGET_PERIOD;
    loop {
        let next = shared.state().due.values().min().copied().unwrap_or(room_due).min(room_due);
        tokio::select! {
            () = shared.changed.notified() => continue,
            () = tokio::time::sleep_until(next.into()) => {}
        }
        if Instant::now() >= room_due {
            conntrack_usage::warn_when_full();
            room_due = Instant::now() + ROOM_PERIOD;
        }
        if Instant::now() >= forget_due {
            shared.forget_small_paths().await;
            forget_due = Instant::now() + FORGET_PERIOD;
        }
        shared.open_station().await;
        let now = Instant::now();
        let targets = shared.targets(|due| due <= now, PROBE_PERIOD);
        for path in shared.measure(targets).await {
            shared.note(path, now).await;
        }
    }
}

/// Tells the host which nodes do not answer. A node without services asks nobody.
async fn watch_liveness(shared: Arc<SharedProber>) {
    let (mut liveness, mut applied) = (Liveness::default(), BTreeMap::new());
    loop {
        let (sockets, peers, is_all_encrypted) = {
            let state = shared.state();
            let targets = state.targets.as_ref().filter(|targets| targets.has_services);
            let peers = targets.map(|targets| targets.peers.clone()).unwrap_or_default();
            (state.probe_sockets.clone(), peers, targets.is_some_and(|targets| targets.is_all_encrypted))
        };
        if peers.is_empty() && applied.is_empty() {
            shared.liveness_changed.notified().await;
            // The others may learn about this node a little later.
            tokio::time::sleep(FIRST).await;
            continue;
        }
        liveness.round(sockets.as_deref(), &peers, is_all_encrypted).await;
        drop(sockets);
        let silent = liveness.silent();
        if silent != applied
            && let Some(host) = shared.host.upgrade()
        {
            let soon = Instant::now() + AFTER_SILENCE;
            for node in silent.keys() {
                shared.state().due.entry(*node).and_modify(|due| *due = soon.min(*due));
            }
            shared.changed.notify_one();
            applied.clone_from(&silent);
            if let Err(error) = host.call(move |host| host.set_silent(silent)).await {
                tracing::warn!(%error, "cannot take the tasks of silent nodes out of the load balancer");
            }
        }
        tokio::time::sleep(liveness.pause()).await;
    }
}

impl SharedProber {
    fn state(&self) -> MutexGuard<'_, ProberState> {
        self.state.lock()
    }

    async fn follow(&self, targets: Option<ProbeTargets>) {
        {
            let mut state = self.state();
            if state.targets == targets {
                return;
            }
            let stays = matches!((&state.targets, &targets), (Some(old), Some(new)) if old.same_place(new));
            if !stays {
                state.probe_sockets = None;
            }
            let now = Instant::now();
            let peers = targets.as_ref().map(|targets| targets.peers.clone()).unwrap_or_default();
            let before = state.targets.as_ref().map(|targets| targets.peers.clone()).unwrap_or_default();
            state.due.retain(|node, _| peers.contains_key(node));
            state.suspected.retain(|node, _| peers.contains_key(node));
            state.began.retain(|node, _| peers.contains_key(node));
            for (node, peer) in &peers {
                if before.get(node) != Some(peer) || !stays {
                    state.due.insert(*node, now + FIRST.mul_f64(fraction()));
                }
            }
            state.targets = targets;
            self.known.send_if_modified(|(version, known)| {
                let count = known.len();
                known.retain(|node, _| peers.contains_key(node));
                let is_new = known.len() != count;
                *version += u64::from(is_new);
                is_new
            });
        }
        // Opened at once, so that other nodes get answers.
        self.open_station().await;
        self.changed.notify_one();
        self.liveness_changed.notify_one();
    }

    /// Opens the sockets unless they are open. This fails while another program uses the port.
    async fn open_station(&self) {
        let targets = self.state().targets.clone();
        let Some(targets) = targets.filter(|_| self.state().probe_sockets.is_none()) else { return };
        let Some(host) = self.host.upgrade() else { return };
        let wanted = targets.clone();
        let opened = host.call(move |host| host.open_probe_sockets(&wanted)).await;
        let started = match opened {
            Ok((inside, outside)) => ProbeSockets::start(inside, outside).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        };
        match started {
            Ok(probe_sockets) => {
                let mut state = self.state();
                if state.targets.as_ref().is_some_and(|now| now.same_place(&targets)) {
                    state.probe_sockets = Some(Arc::new(probe_sockets));
                }
            }
            Err(error) => {
                tracing::warn!(error, "cannot probe the paths to other nodes");
            }
        }
    }

    /// Makes the kernel forget path MTUs that routers reported. Otherwise a repaired path would still appear
    /// to have a small MTU.
    async fn forget_small_paths(&self) {
        let Some(host) = self.host.upgrade() else { return };
        let forget = |host: &mut crate::host::Host| {
            if host.has_small_paths() { host.forget_path_mtus() } else { Ok(()) }
        };
        if let Err(error) = host.call(forget).await {
            tracing::warn!(%error, "cannot reset the kernel's path MTUs; a repaired path may keep a small packet size for ten minutes");
        }
    }

    fn targets(&self, due: impl Fn(Instant) -> bool, heard_within: Duration) -> Vec<Target> {
        let state = self.state();
        let Some(targets) = state.targets.as_ref() else { return Vec::new() };
        let wanted =
            targets.peers.iter().filter(|(node, _)| state.due.get(*node).is_some_and(|moment| due(*moment)));
        let target = |(node, (number, address)): (&NodeId, &(_, _))| Target {
            node: *node,
            number: *number,
            address: *address,
            link_mtu: targets.device.mtu,
            heard_within,
        };
        wanted.map(target).collect()
    }

    async fn measure(&self, targets: Vec<Target>) -> Vec<PathReport> {
        let probe_sockets = self.state().probe_sockets.clone();
        let Some(probe_sockets) = probe_sockets else {
            self.postpone(targets.iter().map(|target| target.node));
            return Vec::new();
        };
        let mut measuring = JoinSet::new();
        let is_deaf = || !probe_sockets.has_received(2 * PROBE_PERIOD);
        let before = if is_deaf() && !targets.is_empty() { self.packets_of_tunnel().await } else { None };
        for target in targets {
            let (probe_sockets, room) = (Arc::clone(&probe_sockets), Arc::clone(&self.room));
            measuring.spawn(async move {
                // The semaphore is never closed.
                let _turn = room.acquire().await;
                measure(&probe_sockets, target).await
            });
        }
        let mut paths = measuring.join_all().await;
        // If packets came through the tunnel but none reached our socket, this host's firewall drops the probes. The
        // containers' packets take another way through it.
        if before.is_some() && is_deaf() && self.packets_of_tunnel().await > before {
            paths.iter_mut().for_each(|path| path.heard = true);
        }
        paths
    }

    /// The number of packets that have arrived through the tunnel.
    async fn packets_of_tunnel(&self) -> Option<u64> {
        self.host.upgrade()?.call(crate::host::Host::packets_of_tunnel).await.ok()
    }

    fn postpone(&self, nodes: impl Iterator<Item = NodeId>) {
        let mut state = self.state();
        for node in nodes {
            let next = Instant::now() + PROBE_PERIOD.mul_f64(1.0 - fraction() / 5.0);
            if let Some(due) = state.due.get_mut(&node) {
                *due = next;
            }
        }
    }

    /// Records a background measurement. That packets are lost is believed only the second time.
    async fn note(&self, path: PathReport, began: Instant) {
        self.postpone(std::iter::once(path.peer));
        let doubtful = {
            let mut state = self.state();
            if path.is_silent() || path.loss().is_some() {
                let times = state.suspected.entry(path.peer).or_insert(0);
                *times = times.saturating_add(1);
                let (doubtful, again) = (*times == 1, *times <= AGAIN_TIMES);
                if again && let Some(due) = state.due.get_mut(&path.peer) {
                    *due = Instant::now() + AGAIN;
                }
                doubtful
            } else {
                state.suspected.remove(&path.peer);
                false
            }
        };
        if !doubtful {
            self.believe(&path, began).await;
        }
    }

    /// Updates the routes to the measured MTU, and publishes the result if it has changed.
    async fn believe(&self, path: &PathReport, began: Instant) {
        let number = {
            let state = self.state();
            let peer = state.targets.as_ref().and_then(|targets| targets.peers.get(&path.peer));
            let Some((number, _)) = peer else { return };
            *number
        };
        if !self.state().accept(path.peer, began) {
            return;
        }
        // If nothing arrives, the measurement says nothing about the MTU.
        if path.mtu != 0
            && let Some(host) = self.host.upgrade()
        {
            let mtu = Some(path.mtu).filter(|mtu| *mtu < path.link_mtu);
            match host.call(move |host| host.set_path_mtu(number, mtu)).await {
                Ok(true) => {
                    tracing::info!(node = %path.peer, mtu = path.mtu, "changed the packet size (MTU) for the node")
                }
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!(node = %path.peer, %error, "cannot change the packet size (MTU) of the routes to the node")
                }
            }
        }
        self.known.send_if_modified(|(version, known)| match known.get(&path.peer) {
            Some(before) if before.is_like(path) => false,
            before => {
                if !path.is_sound() || before.is_some() {
                    tracing::info!(node = %path.peer, mtu = path.mtu, altered = path.altered, "the path to the node changed");
                }
                known.insert(path.peer, path.clone());
                *version += 1;
                true
            }
        });
    }

    fn hear(&self, measured: &mut [PathReport]) {
        let state = self.state();
        let (Some(targets), Some(probe_sockets)) = (&state.targets, &state.probe_sockets) else { return };
        for path in measured {
            let Some((number, _)) = targets.peers.get(&path.peer) else { continue };
            path.heard |= probe_sockets.has_heard(*number, HEARD_NOW);
            // The background looks further back. It would take a probe from before the path broke for proof that it works.
            if path.is_silent() && !path.heard {
                probe_sockets.forget_heard(*number);
            }
        }
    }
}

/// A random number from 0 to 1.
fn fraction() -> f64 {
    f64::from(u32::try_from(random() >> 32).unwrap_or(0)) / f64::from(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_measurement_that_was_overtaken_does_not_count() {
        let (mut state, start) = (ProberState::default(), Instant::now());
        let accept = |(node, second)| state.accept(NodeId::new(node), start + Duration::from_secs(second));
        assert_eq!([(1, 2), (1, 1), (2, 1), (1, 3)].map(accept), [true, false, true, true]);
    }
}
