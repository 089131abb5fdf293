//! Decides from the nodes' probes which nodes others cannot reach.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{NodeId, PathReport};

/// The connected nodes with which no other node exchanges tunnel packets. `paths` has the reports of each node,
/// sorted by peer.
///
/// Silence alone proves nothing, because a firewall may drop just the probes. So a node counts only if a witness
/// shows that the fault is on its side, and none counts if most nodes would.
pub(super) fn unreached(
    paths: &BTreeMap<NodeId, Vec<PathReport>>,
    connected: &BTreeSet<NodeId>,
) -> BTreeSet<NodeId> {
    let path = |from: NodeId, to: NodeId| {
        let all = paths.get(&from)?;
        all.get(all.binary_search_by_key(&to, |path| path.peer).ok()?)
    };
    let reaches_any =
        |node: &NodeId| paths.get(node).is_some_and(|all| all.iter().any(|path| !path.is_silent()));
    let (working, silent): (Vec<NodeId>, Vec<NodeId>) = connected.iter().copied().partition(reaches_any);
    // Packets pass in both directions, and only the probes are dropped.
    let hear_each_other = |one, other| {
        [(one, other), (other, one)].iter().all(|(from, to)| path(*from, *to).is_some_and(|path| path.heard))
    };
    match silent.as_slice() {
        &[one, other] if working.is_empty() && hear_each_other(one, other) => BTreeSet::new(),
        // Two nodes have no third one to compare with. If only one of the hosts answers outside the tunnel, the
        // address of the other one is wrong.
        &[one, other] if working.is_empty() => {
            let answers = |from, to| path(from, to).map(|path| path.outside);
            let is_wrong =
                |&(node, peer): &_| (answers(peer, node), answers(node, peer)) == (Some(false), Some(true));
            [(one, other), (other, one)].into_iter().filter(is_wrong).map(|(node, _)| node).collect()
        }
        silent if silent.len() <= working.len() => {
            let is_unreached = |node: &NodeId| {
                let mut seen = working.iter().filter_map(|witness| path(*witness, *node)).peekable();
                seen.peek().is_some()
                    && seen.all(PathReport::is_silent)
                    && !working.iter().any(|witness| hear_each_other(*witness, *node))
            };
            silent.iter().copied().filter(is_unreached).collect()
        }
        _ => BTreeSet::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A row for each node, with a letter for its path to each other node: `+` works, `o` answers only outside the
    /// tunnel, `x` does not answer at all, `.` is not measured, `h` does not answer but is heard.
    fn judged(rows: &[&str]) -> Vec<u128> {
        let path = |(peer, letter)| PathReport {
            peer: NodeId::new(peer),
            link_mtu: 1450,
            mtu: if letter == '+' { 1450 } else { 0 },
            unchecked_mtu: 0,
            sent: 1,
            answered: 0,
            altered: false,
            round_trip_us: 0,
            heard: letter == 'h',
            outside: letter != 'x',
        };
        let paths = |row: &&str| (0..).zip(row.chars()).filter(|each| each.1 != '.').map(path).collect();
        let all: BTreeMap<_, _> = (0..).map(NodeId::new).zip(rows.iter().map(paths)).collect();
        unreached(&all, &all.keys().copied().collect()).into_iter().map(|node| node.value()).collect()
    }

    #[test]
    fn a_node_counts_only_if_the_fault_is_on_its_side() {
        assert_eq!(judged(&[".+o", "+.o", "oo."]), [2]);
        assert_eq!(judged(&[".+x", "+.x", "..."]), [2], "it cannot even probe");
        assert_eq!(judged(&[".x", "o."]), [1]);
        for (rows, why) in [
            (&[".oo", "o.o", "oo."][..], "probes are filtered everywhere"),
            (&[".+ooo", "+.ooo", "oo.oo", "ooo.o", "oooo."], "they are filtered on most nodes"),
            (&[".+o", "+.+", "o+."], "only one path is broken"),
            (&[".+.", "+..", "..."], "it has just joined"),
            (&[".+h", "+.h", "hh."], "its firewall drops only the probes"),
            (&[".o", "o."], "it could be either"),
            (&[".x", "x."], "it could be either"),
        ] {
            assert!(judged(rows).is_empty(), "{why}");
        }
    }
}
