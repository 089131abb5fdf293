//! Shows the findings of a decision.

use skep_manager::intent::{Finding, FindingCode};
use skep_rest::{ChangeFinding, PlanStep};

pub fn shown_findings(findings: &[Finding]) -> Vec<ChangeFinding> {
    let shown = |finding: &Finding| ChangeFinding {
        code: finding.code.word().into(),
        subject: finding.subject.clone(),
        consequence: finding.consequence.clone(),
        consent: finding.consent().unwrap_or_default(),
    };
    findings.iter().map(shown).collect()
}

/// Adds the findings about its service to a step, unless it has them already.
pub(super) fn add_to(step: &mut PlanStep, findings: &[Finding]) {
    // A risky setting is marked among the step's changes.
    for finding in
        findings.iter().filter(|own| own.subject == step.name && own.code != FindingCode::RiskySetting)
    {
        let text = finding.consequence.clone();
        match finding.consent() {
            Some(consent) => step.dangers.push(format!("Needs consent ({consent}): {text}")),
            None if step.notes.contains(&text) => {}
            None if finding.code.is_note() => step.notes.push(text),
            None if step.action == "keep" => {}
            None => step.dangers.push(text),
        }
    }
}
