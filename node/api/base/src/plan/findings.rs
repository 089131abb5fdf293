//! Shows the findings of a decision.

use skep_manager::intent::Finding;
use skep_rest::ChangeFinding;

pub fn shown_findings(findings: &[Finding]) -> Vec<ChangeFinding> {
    let shown = |finding: &Finding| ChangeFinding {
        code: finding.code.word().into(),
        subject: finding.subject.clone(),
        consequence: finding.consequence.clone(),
        consent: finding.consent().unwrap_or_default(),
    };
    findings.iter().map(shown).collect()
}

/// The findings about a service, as the dangers of its step.
pub(super) fn dangers(findings: &[Finding], service: &str) -> Vec<String> {
    let danger = |finding: &Finding| match finding.consent() {
        Some(consent) => format!("Needs consent ({consent}): {}", finding.consequence),
        None => finding.consequence.clone(),
    };
    findings.iter().filter(|finding| finding.subject == service).map(danger).collect()
}
