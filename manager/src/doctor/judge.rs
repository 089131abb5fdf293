//! Turns everything that nodes reported into a list of problems.

use std::time::Duration;

use skep_model::{Check, Diagnosis, Finding, NodeReport};
use skep_plan::alerts::Survey;
use skep_store::View;

use super::{Evidence, nodes, overlaps, paths, services};

/// The problems found by a checkup, worst first.
pub(crate) fn judge(evidence: &Evidence<'_>, took: Duration) -> Diagnosis {
    let pairs = evidence.answers.values().map(|answer| answer.report.paths.len()).sum::<usize>();
    diagnosis(&Check::ALL, (evidence.answers.len(), pairs), took, all(evidence, paths::judge(evidence)))
}

/// The same for a routine checkup, whose answers have only the paths that are worth a look.
pub(crate) fn surveyed(evidence: &Evidence<'_>) -> Survey {
    let unheard = evidence.view.nodes().map(|node| node.id).filter(|id| !evidence.answers.contains_key(id));
    Survey { findings: all(evidence, paths::measured(evidence)), unheard: unheard.collect() }
}

fn all(evidence: &Evidence<'_>, of_paths: Vec<Finding>) -> Vec<Finding> {
    let mut findings = Vec::from_iter(nodes::root(evidence));
    findings.extend(super::clones::findings(evidence));
    for (id, answer) in &evidence.answers {
        findings.extend(nodes::answered(evidence, *id, answer));
    }
    findings.extend(of_paths);
    findings.extend(overlaps(evidence.view, evidence.now));
    findings.extend(services::findings(evidence.view, evidence.now));
    findings.extend(super::volumes::findings(evidence.view, evidence.now));
    findings.extend(crate::routes::findings(evidence.view, &evidence.proxies, evidence.now));
    findings.extend(super::receivers::findings(evidence.view));
    findings.extend(super::settings::findings(evidence.view));
    let mut silent = super::absence::account(evidence, &mut findings);
    silent.append(&mut findings);
    silent
}

/// The problems between nodes according to their own background measurements. Paths without measurements are
/// ignored.
pub(crate) fn recalled(evidence: &Evidence<'_>) -> Diagnosis {
    let pairs = evidence.answers.values().map(|answer| answer.report.paths.len()).sum::<usize>();
    let findings = paths::measured(evidence);
    diagnosis(&[Check::Paths], (evidence.answers.len(), pairs), Duration::ZERO, findings)
}

/// The result for a member that no manager answers: what it found itself, and why the managers do not answer.
/// `own_state` is that of its own manager, if it has one.
pub fn without_managers(
    name: &str,
    own_state: Option<&View>,
    report: NodeReport,
    reason: &str,
    took: Duration,
) -> Diagnosis {
    let (first, path_fix) = if own_state.is_some() {
        let first = Finding::fault(Check::Managers, "this manager has no quorum, so only this node was checked")
            .cause(format!("the other managers are down or short of CPU, or this one cannot reach them: {reason}"))
            .fix("\"skep node ls\" shows which managers do not answer: start those, and allow incoming TCP port 2377 on all. If all answer, check their load");
        (first, "start that host, or repair the network between the two")
    } else {
        let first = Finding::fault(Check::Managers, format!("no manager answers, so only this node was checked: {reason}"))
            .cause("there is no leader, the managers are down, or this node cannot reach them")
            .fix("run \"skep node ls\" and \"skep doctor\" on a manager; allow incoming TCP port 2377 on all managers; if all have new addresses, run \"skep swarm join\" here again");
        (first, "run \"skep doctor\" on a manager, which knows both sides")
    };
    let mut findings = vec![first];
    let silent = report.paths.iter().filter(|path| path.is_silent());
    findings.extend(silent.map(|path| {
        let outside = if path.outside {
            "its host answers outside the tunnel"
        } else {
            "its host does not answer either"
        };
        let known = own_state.and_then(|view| view.node(path.peer));
        let peer = known.map_or_else(|| path.peer.to_string(), |node| node.description.hostname.clone());
        Finding::fault(Check::Paths, format!("no tunnel packets come back from node {peer}; {outside}"))
            .cause("the tunnel's UDP port (4789 by default) is blocked, or the host is off or disconnected")
            .fix(path_fix)
    }));
    let pairs = report.paths.len();
    findings.extend(report.findings);
    let findings = findings.into_iter().map(|finding| finding.at(name)).collect();
    diagnosis(&Check::WITHOUT_MANAGERS, (1, pairs), took, findings)
}

fn diagnosis(
    checks: &[Check],
    (nodes, pairs): (usize, usize),
    took: Duration,
    mut findings: Vec<Finding>,
) -> Diagnosis {
    findings.sort_by(|one, other| {
        let key =
            |finding: &Finding| (!finding.is_fault(), finding.severity, finding.place.clone(), finding.check);
        key(one).cmp(&key(other))
    });
    findings.dedup();
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    Diagnosis { checks: count(checks.len()), nodes: count(nodes), pairs: count(pairs), took, findings }
}
