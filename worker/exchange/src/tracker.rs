//! Decides who gets which piece of a layer from whom. A node that has the whole layer keeps one tracker for it.
//!
//! The own node sends a piece only if no other node has it or is getting it. Everybody else is sent to a node
//! that has the piece. No node sends to many others at once, so that the number of nodes with a piece doubles
//! again and again. The tracker may be lost at any time: every request says what its node has.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_model::{ImageHolder, NodeId};

use crate::piece_set::PieceSet;

/// How many pieces the own node, and any other node, should be sending at the same time.
const SENT_AT_ONCE: usize = 4;
/// A node that asks for nothing for so long has stopped, and the pieces promised to it are free again.
const PATIENCE: Duration = Duration::from_secs(30);

/// A node's request for pieces.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    /// The node, and where it sends pieces to others.
    pub(crate) from: ImageHolder,
    /// The pieces that it has.
    pub(crate) have: PieceSet,
    /// The pieces that it is getting.
    pub(crate) pending: BTreeSet<usize>,
    /// Nodes that failed to send it a piece.
    pub(crate) lost: Vec<NodeId>,
    /// How many more pieces it wants now.
    pub(crate) wanted: usize,
}

/// A piece to get, and from which node; none means the node with the tracker.
pub(crate) type Source = (usize, Option<ImageHolder>);

/// Who has and who gets which pieces of one layer.
#[derive(Debug)]
pub(crate) struct PieceTracker {
    nodes: BTreeMap<NodeId, PeerPieces>,
    /// For each piece, how many of these nodes have it.
    copies: Vec<usize>,
    /// By the receiving node and the piece: the sender, none being the own node.
    promised: BTreeMap<(NodeId, usize), Option<NodeId>>,
    /// How many pieces each node was to send so far, so that all do their share.
    sent: BTreeMap<NodeId, usize>,
}

#[derive(Debug)]
struct PeerPieces {
    holder: ImageHolder,
    have: PieceSet,
    /// When it was heard last; none for a node that has the whole layer and need not ask.
    heard: Option<Duration>,
}

impl PieceTracker {
    pub(crate) fn new(total: usize) -> Self {
        let (nodes, promised, sent) = Default::default();
        Self { nodes, copies: vec![0; total], promised, sent }
    }

    /// Notes other nodes that have the whole layer.
    pub(crate) fn add_holders(&mut self, holders: Vec<ImageHolder>) {
        for holder in holders {
            self.add(PeerPieces { have: PieceSet::all(self.copies.len()), heard: None, holder });
        }
    }

    /// The pieces that the node should get now. None if it has to wait for others to get them first.
    pub(crate) fn next(&mut self, request: &Request, now: Duration) -> Vec<Source> {
        self.note(request, now);
        let mut load = BTreeMap::<Option<NodeId>, usize>::new();
        for sender in self.promised.values() {
            *load.entry(*sender).or_default() += 1;
        }
        let taken: BTreeSet<usize> = self.promised.keys().map(|(_, piece)| *piece).collect();
        let node = request.from.node;
        let is_free =
            |load: &BTreeMap<_, usize>, sender| load.get(&sender).is_none_or(|load| *load < SENT_AT_ONCE);
        let mut left = self.own_share(node);
        let others = || self.nodes.values().filter(|known| !request.lost.contains(&known.holder.node));
        let free: Vec<&PeerPieces> = others()
            .filter(|known| known.holder.node != node && is_free(&load, Some(known.holder.node)))
            .collect();
        let mut sources: Vec<Source> = Vec::new();
        for piece in missing(request, self.copies.len()) {
            if sources.len() >= request.wanted || (free.is_empty() && (left == 0 || !is_free(&load, None))) {
                break;
            }
            let has = |known: &&&PeerPieces| known.have.contains(piece);
            let is_elsewhere = match request.lost.is_empty() {
                true => self.copies.get(piece).is_some_and(|copies| *copies > 0),
                false => others().any(|known| has(&&known)),
            };
            let holders = free.iter().filter(has).filter(|known| is_free(&load, Some(known.holder.node)));
            let sender = match holders.min_by_key(|known| self.sent.get(&known.holder.node)) {
                Some(known) => Some(known.holder.clone()),
                None if left > 0 && !is_elsewhere && !taken.contains(&piece) && is_free(&load, None) => {
                    left -= 1;
                    None
                }
                None => continue,
            };
            *load.entry(sender.as_ref().map(|holder| holder.node)).or_default() += 1;
            sources.push((piece, sender));
        }
        for (piece, sender) in &sources {
            let sender = sender.as_ref().map(|holder| holder.node);
            self.promised.insert((node, *piece), sender);
            sender.into_iter().for_each(|sender| *self.sent.entry(sender).or_default() += 1);
        }
        sources
    }

    /// How many more pieces the own node should send to this one now. Its connection is shared fairly, so that
    /// others have different pieces to send on.
    fn own_share(&self, node: NodeId) -> usize {
        let asking = self.nodes.values().filter(|known| known.heard.is_some()).count();
        let own = self.promised.iter().filter(|((to, _), from)| *to == node && from.is_none());
        (SENT_AT_ONCE / asking.max(1)).max(1).saturating_sub(own.count())
    }

    fn note(&mut self, request: &Request, now: Duration) {
        let own = request.from.node;
        // A node that has everything stops asking.
        let heard = Some(now).filter(|_| !request.have.is_complete());
        let is_silent =
            |known: &PeerPieces| known.heard.is_some_and(|heard| now.saturating_sub(heard) > PATIENCE);
        let silent: Vec<NodeId> =
            self.nodes.iter().filter(|(_, known)| is_silent(known)).map(|(node, _)| *node).collect();
        silent.into_iter().for_each(|node| self.remove(node));
        self.add(PeerPieces { holder: request.from.clone(), have: request.have.clone(), heard });
        let nodes = &self.nodes;
        self.promised.retain(|(node, piece), _| match *node == own {
            true => request.pending.contains(piece),
            false => nodes.contains_key(node),
        });
    }

    /// Adds a node, or replaces what is known about it.
    fn add(&mut self, known: PeerPieces) {
        self.remove(known.holder.node);
        for piece in known.have.iter() {
            self.copies.get_mut(piece).into_iter().for_each(|copies| *copies += 1);
        }
        self.nodes.insert(known.holder.node, known);
    }

    fn remove(&mut self, node: NodeId) {
        let Some(known) = self.nodes.remove(&node) else { return };
        for piece in known.have.iter() {
            self.copies.get_mut(piece).into_iter().for_each(|copies| *copies -= 1);
        }
    }
}

/// The pieces that the node neither has nor is getting. Nodes begin at different places, so that they soon have
/// something for each other.
fn missing(request: &Request, total: usize) -> impl Iterator<Item = usize> {
    let first = usize::try_from(request.from.node.value() % total.max(1) as u128).unwrap_or_default();
    let all = (first..total).chain(0..first);
    all.filter(|piece| !request.have.contains(*piece) && !request.pending.contains(piece))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node that gets one layer.
    struct Getter {
        holder: ImageHolder,
        have: PieceSet,
        pending: BTreeMap<usize, Option<NodeId>>,
        lost: Vec<NodeId>,
    }

    fn getters(count: u128, total: usize) -> Vec<Getter> {
        let getter = |id| Getter {
            holder: ImageHolder { node: NodeId::new(id * 0x9e37_79b9), address: format!("10.0.0.{id}:7946") },
            have: PieceSet::none(total),
            pending: BTreeMap::new(),
            lost: Vec::new(),
        };
        (1..=count).map(getter).collect()
    }

    impl Getter {
        fn ask(&mut self, tracker: &mut PieceTracker, now: Duration) -> Vec<Source> {
            let sources = tracker.next(
                &Request {
                    from: self.holder.clone(),
                    have: self.have.clone(),
                    pending: self.pending.keys().copied().collect(),
                    lost: self.lost.clone(),
                    wanted: 4 - self.pending.len(),
                },
                now,
            );
            let sender = |source: &Source| source.1.as_ref().map(|holder| holder.node);
            self.pending.extend(sources.iter().map(|source| (source.0, sender(source))));
            sources
        }
    }

    /// Lets everybody get everything, each promised piece in one round. Returns the number of rounds and of
    /// the pieces that the first node sent.
    fn run(tracker: &mut PieceTracker, getters: &mut [Getter], dead: Option<NodeId>) -> (usize, usize) {
        let mut sent = 0;
        for round in 1..10_000 {
            let now = Duration::from_secs(round as u64);
            for getter in getters.iter_mut() {
                getter.ask(tracker, now);
            }
            for getter in getters.iter_mut() {
                for (piece, sender) in std::mem::take(&mut getter.pending) {
                    match sender.filter(|sender| Some(*sender) == dead) {
                        Some(dead) => getter.lost.push(dead),
                        None => getter.have.insert(piece),
                    }
                    sent += usize::from(sender.is_none());
                }
            }
            if getters.iter().all(|getter| getter.have.is_complete()) {
                return (round, sent);
            }
        }
        panic!("some node never got everything");
    }

    #[test]
    fn the_first_node_sends_each_piece_once() {
        for (count, total, rounds_max) in [(1, 100, 25), (4, 256, 80), (60, 64, 60), (300, 1, 10)] {
            let (rounds, sent) = run(&mut PieceTracker::new(total), &mut getters(count, total), None);
            assert_eq!(sent, total, "{count} nodes");
            assert!(rounds <= rounds_max, "{count} nodes took {rounds} rounds");
        }
    }

    #[test]
    fn no_node_sends_much_more_than_one_copy() {
        let mut tracker = PieceTracker::new(256);
        run(&mut tracker, &mut getters(6, 256), None);
        assert!(tracker.sent.values().all(|sent| *sent <= 280), "{:?}", tracker.sent);
    }

    #[test]
    fn a_lost_node_costs_only_what_it_had() {
        let mut tracker = PieceTracker::new(100);
        let mut all = getters(4, 100);
        let gone = all.pop().unwrap();
        let mut gone = Getter { have: PieceSet::from_bytes(100, &[0xff; 3]), ..gone };
        gone.ask(&mut tracker, Duration::ZERO);
        let (_, sent) = run(&mut tracker, &mut all, Some(gone.holder.node));
        assert!((100..110).contains(&sent), "{sent}");
    }

    #[test]
    fn a_new_ledger_learns_from_requests_what_there_is() {
        let mut all = getters(3, 90);
        for (index, getter) in all.iter_mut().enumerate() {
            (index * 30..(index + 1) * 30).for_each(|piece| getter.have.insert(piece));
        }
        let mut tracker = PieceTracker::new(90);
        for getter in &mut all {
            getter.lost.clear();
            getter.ask(&mut tracker, Duration::ZERO);
            getter.pending.clear();
        }
        let (_, sent) = run(&mut tracker, &mut all, None);
        assert!(sent <= 8, "{sent}");
    }

    #[test]
    fn other_holders_help() {
        let mut tracker = PieceTracker::new(100);
        tracker.add_holders(vec![ImageHolder { node: NodeId::new(99), address: "10.0.0.99:7946".into() }]);
        let (_, sent) = run(&mut tracker, &mut getters(4, 100), None);
        assert!(sent < 60, "{sent}");
    }
}
