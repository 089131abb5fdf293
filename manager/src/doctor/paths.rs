//! Finds problems on the network paths between nodes.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{Check, Finding, NodeId, PathReport, limits};

use super::Evidence;

/// A path from one node to another.
type Direction = (NodeId, NodeId);

/// A problem on a path. The opposite direction may have the same problem.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum PathProblem {
    /// Neither the tunnel nor the host itself answers.
    CutOff,
    /// Tunnel packets do not arrive, although the host answers.
    Blocked,
    /// Tunnel packets arrive in both directions, but a firewall drops the probes in them.
    ProbesDropped,
    /// Large packets do not arrive.
    Small { mtu: u32, link_mtu: u32 },
    /// Only packets without a UDP checksum arrive.
    WrongChecksums,
    /// Packets arrive with altered content.
    Altered,
    /// This percentage of packets is lost.
    Loses(u32),
    /// There are no measurements.
    NotMeasured,
}

/// All problems between nodes that answered. If both directions have the same problem, it is reported once.
pub(super) fn judge(evidence: &Evidence<'_>) -> Vec<Finding> {
    wrong(evidence, directions(evidence))
}

/// The same, but ignoring paths without measurements.
pub(super) fn measured(evidence: &Evidence<'_>) -> Vec<Finding> {
    let takes_part = |id: NodeId| {
        evidence.answers.contains_key(&id) && evidence.view.node(id).is_some_and(|node| node.number != 0)
    };
    let all = evidence
        .answers
        .iter()
        .flat_map(|(from, answer)| answer.report.paths.iter().map(|path| (*from, path)));
    let troubled = all.filter(|(from, path)| is_troubled(path) && takes_part(*from) && takes_part(path.peer));
    wrong(evidence, troubled.map(|(from, path)| (from, path.peer, Some(path))))
}

/// Whether this measurement leads to a finding.
pub(super) fn is_troubled(path: &PathReport) -> bool {
    path.is_silent() || !problems_of(path).is_empty()
}

fn wrong<'a>(
    evidence: &Evidence<'_>,
    directions: impl Iterator<Item = (NodeId, NodeId, Option<&'a PathReport>)>,
) -> Vec<Finding> {
    let mut problems: BTreeMap<Direction, BTreeSet<PathProblem>> = BTreeMap::new();
    for (from, to, path) in directions {
        match path {
            None => drop(problems.entry((from, to)).or_default().insert(PathProblem::NotMeasured)),
            Some(path) if path.is_silent() => {
                let (direction, problem) = blocked(evidence, (from, to), path);
                problems.entry(direction).or_default().insert(problem);
            }
            Some(path) => problems.entry((from, to)).or_default().extend(problems_of(path)),
        }
    }
    let mut found = Vec::new();
    for ((from, to), wrong) in &problems {
        let other_way = problems.get(&(*to, *from));
        for problem in wrong {
            let both = other_way.is_some_and(|other| other.contains(problem));
            if !both || from < to {
                found.push(finding(evidence, (*from, *to), both, problem));
            }
        }
    }
    found
}

/// All paths between nodes that answered and are part of the tunnel, each with the report of its first node.
fn directions<'a>(
    evidence: &'a Evidence<'_>,
) -> impl Iterator<Item = (NodeId, NodeId, Option<&'a PathReport>)> {
    let numbered = |id: &NodeId| evidence.view.node(*id).is_some_and(|node| node.number != 0);
    let nodes: Vec<NodeId> = evidence.answers.keys().copied().filter(numbered).collect();
    let pairs: Vec<Direction> = nodes
        .iter()
        .flat_map(|from| nodes.iter().filter(move |to| *to != from).map(move |to| (*from, *to)))
        .collect();
    pairs.into_iter().map(|(from, to)| (from, to, report(evidence, from, to)))
}

fn report<'a>(evidence: &'a Evidence<'_>, from: NodeId, to: NodeId) -> Option<&'a PathReport> {
    evidence.answers.get(&from)?.report.paths.iter().find(|path| path.peer == to)
}

/// Finds out which direction is blocked if a node gets no answers: that of the probes or that of the answers.
fn blocked(evidence: &Evidence<'_>, (from, to): Direction, path: &PathReport) -> (Direction, PathProblem) {
    let questions_arrive = report(evidence, to, from).is_some_and(|other| other.heard);
    if questions_arrive && path.heard {
        return ((from, to), PathProblem::ProbesDropped);
    }
    let problem = if path.outside { PathProblem::Blocked } else { PathProblem::CutOff };
    match problem {
        PathProblem::Blocked if questions_arrive => ((to, from), problem),
        _ => ((from, to), problem),
    }
}

fn problems_of(path: &PathReport) -> Vec<PathProblem> {
    let mut found = Vec::new();
    if path.unchecked_mtu > path.mtu {
        found.push(PathProblem::WrongChecksums);
    } else if path.mtu < path.link_mtu.min(MTU_ENOUGH) {
        found.push(PathProblem::Small { mtu: path.mtu, link_mtu: path.link_mtu });
    }
    if path.altered {
        found.push(PathProblem::Altered);
    }
    found.extend(path.loss().map(PathProblem::Loses));
    found
}

fn finding(evidence: &Evidence<'_>, (from, to): Direction, both: bool, problem: &PathProblem) -> Finding {
    let (start, end) = (evidence.name(from), evidence.name(to));
    let (from_address, to_address) = (evidence.address(from), evidence.address(to));
    let (arrow, at_both) = if both { ("<->", format!("{start} and {end}")) } else { ("->", end.clone()) };
    let fault = |failed: String| Finding::fault(Check::Paths, failed);
    let warning = |failed: String| Finding::warning(Check::Paths, failed);
    let port = evidence.tunnel_port();
    let found = match problem {
        PathProblem::CutOff => fault("no packet arrives, neither in the tunnel nor outside it".into())
            .cause(format!("there is no route between {from_address} and {to_address}, or a firewall drops everything"))
            .fix(format!("on {start} try \"ping {to_address}\"; repair routes, cables, security groups or firewalls between the two")),
        PathProblem::Blocked => fault(format!("no tunnel packets arrive (UDP port {port}), but the host answers outside the tunnel"))
            .cause(format!("UDP port {port} from {from_address} to {to_address} is blocked on the way, or by a firewall on {at_both}"))
            .fix(format!("allow incoming UDP port {port} on {at_both}{}", if both { String::new() } else { format!(" from {from_address}") })),
        PathProblem::ProbesDropped => warning("tunnel packets arrive, but the path cannot be measured".into())
            .cause(format!("a firewall on {start} or {end} drops the probes inside the tunnel, unless the path has only just come back"))
            .fix(format!("there, allow incoming UDP port {} on the interface skep-vx", limits::PROBE_PORT)),
        PathProblem::Small { mtu, link_mtu } => {
            warning(format!("only packets of up to {mtu} bytes arrive, instead of {link_mtu}; containers have to use this smaller size"))
                .cause(format!("a link on the way carries packets of at most {} bytes, including the tunnel's headers", mtu + AROUND))
                .fix(format!("set the MTU of all links between {from_address} and {to_address} to {} or more", MTU_ENOUGH + AROUND))
        }
        PathProblem::WrongChecksums => fault("packets with a UDP checksum are lost, but those without arrive".into())
            .cause(format!("the network card of {start} (or its virtual switch) computes wrong checksums for packets in tunnels"))
            .fix(format!(
                "on {start}: ethtool -K LINK tx-udp_tnl-segmentation off tx-udp_tnl-csum-segmentation off, and if that is not \
                 enough: ethtool -K LINK tx off"
            )),
        PathProblem::Altered => fault("packets arrive with altered content, or packets of odd length are lost".into())
            .cause("a network card or its driver, or a device on the way, changes packets")
            .fix(format!("on {start} and {end}: ethtool -K LINK tx off rx off gro off gso off; if that helps, update the driver or firmware")),
        PathProblem::Loses(percent) => loss(*percent)
            .cause("a link on the way is overloaded or faulty")
            .fix(format!("check the error counters (ip -s link) on {start} and {end}, and at switches between the two")),
        PathProblem::NotMeasured => warning("nothing was measured".into())
            .cause(format!("{start} does not know of {end} yet, or cannot open its socket for probes"))
            .fix(format!("try again in a moment; if that does not help, look for \"cannot probe\" in the daemon's log on {start}")),
    };
    let found = found.at(format!("{start} {arrow} {end}")).on([from, to]);
    match problem {
        PathProblem::ProbesDropped | PathProblem::Small { .. } => found.advice(),
        _ => found,
    }
}

fn loss(percent: u32) -> Finding {
    let failed = format!("{percent} % of packets are lost");
    match percent >= LOSS_FAULT_PERCENT {
        true => Finding::fault(Check::Paths, failed),
        false => Finding::warning(Check::Paths, failed),
    }
}

/// With this share of lost packets, connections stall or time out.
const LOSS_FAULT_PERCENT: u32 = 50;
/// The routes follow a smaller MTU, as in many clouds, by themselves. IPv6 needs at least this many bytes (RFC 8200).
const MTU_ENOUGH: u32 = 1280;
/// The size of the headers that the tunnel adds to a packet, in bytes.
const AROUND: u32 = 50;
