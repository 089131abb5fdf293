//! Turns everything that nodes reported into a list of problems.

use std::time::Duration;

use skep_model::{Check, Diagnosis, Finding, NodeReport};

use super::{Evidence, nodes, overlaps, paths, services};

/// The problems found by a checkup, worst first.
pub(crate) fn judge(evidence: &Evidence<'_>, took: Duration) -> Diagnosis {
    let silent = evidence.view.nodes().filter(|node| !evidence.answers.contains_key(&node.id));
    let mut findings: Vec<Finding> = silent.map(|node| nodes::silent(evidence, node)).collect();
    findings.extend(nodes::root(evidence));
    findings.extend(super::clones::findings(evidence));
    for (id, answer) in &evidence.answers {
        findings.extend(nodes::answered(evidence, *id, answer));
    }
    findings.extend(paths::judge(evidence));
    findings.extend(overlaps(evidence.view, evidence.now));
    findings.extend(services::findings(evidence.view, evidence.now));
    findings.extend(super::volumes::findings(evidence.view, evidence.now));
    findings.extend(crate::routes::findings(evidence.view, &evidence.proxies, evidence.now));
    let pairs = evidence.answers.values().map(|answer| answer.report.paths.len()).sum::<usize>();
    diagnosis(&Check::ALL, (evidence.answers.len(), pairs), took, findings)
}

/// The problems between nodes according to their own background measurements. Paths without measurements are
/// ignored.
pub(crate) fn recalled(evidence: &Evidence<'_>) -> Diagnosis {
    let pairs = evidence.answers.values().map(|answer| answer.report.paths.len()).sum::<usize>();
    let findings = paths::measured(evidence);
    diagnosis(&[Check::Paths], (evidence.answers.len(), pairs), Duration::ZERO, findings)
}

/// The result for a member that no manager answers: what it found itself, and why the managers do not answer.
pub fn without_managers(name: &str, report: NodeReport, reason: &str, took: Duration) -> Diagnosis {
    let mut findings = vec![
        Finding::fault(Check::Managers, format!("no manager answers, so only this node was checked: {reason}"))
            .cause("there is no leader, the managers are down, or this node cannot reach them")
            .fix("run \"skep node ls\" and \"skep doctor\" on a manager; allow incoming TCP port 2377 on all managers"),
    ];
    let silent = report.paths.iter().filter(|path| path.is_silent());
    findings.extend(silent.map(|path| {
        let outside = if path.outside {
            "its host answers outside the tunnel"
        } else {
            "its host does not answer either"
        };
        Finding::fault(
            Check::Paths,
            format!("no tunnel packets come back from node {}; {outside}", path.peer),
        )
        .cause("the tunnel's UDP port (4789 by default) is blocked, or the host is off or disconnected")
        .fix("run \"skep doctor\" on a manager, which knows both sides")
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
        let key = |finding: &Finding| (finding.severity, finding.place.clone(), finding.check);
        key(one).cmp(&key(other))
    });
    findings.dedup();
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    Diagnosis { checks: count(checks.len()), nodes: count(nodes), pairs: count(pairs), took, findings }
}
