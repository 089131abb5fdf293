//! Measures the path to one node: packet loss, MTU, altered content, round trip.

use std::net::Ipv4Addr;
use std::time::Duration;

use skep_model::{NodeId, PathReport};

use super::probe_sockets::{ProbePacket, ProbeReply, ProbeSockets};
use super::sizes::Sizes;
use crate::host::tunnel::Number;

/// Size of a small packet in bytes. Every working path lets it pass.
const SMALL: u32 = 128;
/// Number of packets of each size in a burst.
const EACH: usize = 4;
/// Number of bursts for sizes without an answer. Repetition distinguishes loss from a size that never passes.
const BURSTS: usize = 4;
/// Time limit for an answer before the round trip is known.
const PATIENCE_FIRST: Duration = Duration::from_millis(500);
/// Shortest time limit for an answer: a busy host is slow.
const PATIENCE_SHORTEST: Duration = Duration::from_millis(200);
/// Number of ICMP echoes to a host that does not answer inside the tunnel.
const ECHOES: usize = 3;

/// Packets of one size, with or without a UDP checksum.
#[derive(Clone, Copy, Debug)]
struct Class {
    size: u32,
    checked: bool,
    sent: u32,
    answered: u32,
}

impl Class {
    fn new(size: u32, checked: bool) -> Self {
        Self { size, checked, sent: 0, answered: 0 }
    }

    fn passes(&self) -> bool {
        self.answered > 0
    }
}

/// A node to measure.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    pub(super) node: NodeId,
    pub(super) number: Number,
    pub(super) address: Ipv4Addr,
    pub(super) link_mtu: u32,
    /// How recent a probe of that node must be to count as heard.
    pub(super) heard_within: Duration,
}

/// The intermediate results.
struct Measurement<'a> {
    probe_sockets: &'a ProbeSockets,
    target: Target,
    altered: bool,
    shortest: Option<Duration>,
}

/// Measures the path to a node. Takes one round trip if all is well, and a few seconds if nothing arrives.
pub(super) async fn measure(probe_sockets: &ProbeSockets, target: Target) -> PathReport {
    let mut own = Measurement { probe_sockets, target, altered: false, shortest: None };
    let full = target.link_mtu;
    let mut classes = [
        Class::new(SMALL, true),
        Class::new(full, true),
        // The checksum of an odd length is computed differently.
        Class::new(full.saturating_sub(1), true),
        Class::new(SMALL, false),
        Class::new(full, false),
    ];
    for round in 0..BURSTS {
        // Packets without checksums show why the others do not arrive.
        let tried = if round == 0 { 0..3 } else { 0..5 };
        own.burst(&mut classes[tried]).await;
        // No answer at all is a pause of a busy or starting host, and says nothing about the share of lost packets.
        if !classes.iter().any(Class::passes) {
            classes.iter_mut().for_each(|class| class.sent = 0);
        }
        if classes[..3].iter().all(Class::passes) {
            break;
        }
    }
    let [small, whole, odd, small_unchecked, whole_unchecked] = classes;
    let biggest =
        |classes: &[Class]| classes.iter().filter(|class| class.passes()).map(|class| class.size).max();
    let mut mtu = biggest(&[small, whole]).unwrap_or(0);
    let unchecked_mtu = biggest(&[small_unchecked, whole_unchecked]).unwrap_or(0).max(mtu);
    if mtu == SMALL && unchecked_mtu == SMALL {
        mtu = own.search().await;
    }
    let counted = [small, whole].into_iter().filter(Class::passes);
    let (sent, answered) =
        counted.fold((0, 0), |(sent, answered), class| (sent + class.sent, answered + class.answered));
    let silent = mtu == 0 && unchecked_mtu == 0;
    PathReport {
        peer: target.node,
        link_mtu: full,
        mtu,
        unchecked_mtu: unchecked_mtu.max(mtu),
        sent,
        answered,
        altered: own.altered || (whole.passes() && !odd.passes()),
        round_trip_us: own.shortest.map_or(0, |time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX)),
        heard: probe_sockets.has_heard(target.number, target.heard_within),
        outside: !silent || probe_sockets.echoes(target.address, ECHOES, PATIENCE_SHORTEST).await,
    }
}

impl Measurement<'_> {
    fn patience(&self) -> Duration {
        self.shortest.map_or(PATIENCE_FIRST, |time| (time * 3).max(PATIENCE_SHORTEST))
    }

    fn note(&mut self, answer: ProbeReply) {
        self.altered |= !answer.intact;
        self.shortest = Some(self.shortest.map_or(answer.round_trip, |time| time.min(answer.round_trip)));
    }

    /// Sends packets of each class that has no answer yet.
    async fn burst(&mut self, classes: &mut [Class]) {
        let open: Vec<usize> = (0..classes.len()).filter(|at| !classes[*at].passes()).collect();
        let tries =
            open.iter().map(|at| ProbePacket { size: classes[*at].size, checked: classes[*at].checked });
        let tries: Vec<ProbePacket> = tries.flat_map(|one| [one; EACH]).collect();
        let outcomes = self.probe_sockets.burst(self.target.number, &tries, self.patience()).await;
        for (answer, at) in outcomes.into_iter().zip(open.iter().flat_map(|at| [*at; EACH])) {
            classes[at].sent += 1;
            if let Some(answer) = answer {
                classes[at].answered += 1;
                self.note(answer);
            }
        }
    }

    /// Finds the largest packet size that arrives, if small packets do and full ones do not.
    async fn search(&mut self) -> u32 {
        let mut passes = SMALL;
        loop {
            passes = self.narrow(passes).await;
            // A lost or late answer can make the result too small, so the next larger size must fail again.
            if passes + 1 >= self.target.link_mtu || !self.arrives(passes + 1).await {
                return passes;
            }
            passes += 1;
        }
    }

    /// Finds the largest packet size that arrives, with one burst for each step.
    async fn narrow(&mut self, passes: u32) -> u32 {
        let mut sizes = Sizes { passes, fails: self.target.link_mtu };
        loop {
            let tried = sizes.next();
            if tried.is_empty() {
                return sizes.passes;
            }
            let tries = tried.iter().map(|size| ProbePacket { size: *size, checked: true });
            let tries: Vec<ProbePacket> = tries.flat_map(|one| [one; EACH]).collect();
            let outcomes = self.probe_sockets.burst(self.target.number, &tries, self.patience()).await;
            let arrived = outcomes.iter().zip(&tries).filter(|(answer, _)| answer.is_some());
            let arrived: Vec<u32> = arrived.map(|(_, packet)| packet.size).collect();
            outcomes.into_iter().flatten().for_each(|answer| self.note(answer));
            sizes = sizes.narrowed(&tried, &arrived);
        }
    }

    /// Whether a packet of this size arrives, with as many attempts as for a full one.
    async fn arrives(&mut self, size: u32) -> bool {
        let mut class = [Class::new(size, true)];
        for _ in 0..BURSTS {
            self.burst(&mut class).await;
            if class[0].passes() {
                return true;
            }
        }
        false
    }
}
