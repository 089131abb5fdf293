//! Warns before a change to a node that needs no consent, because Docker asks for none.

use skep_rest::ChangeFinding;
use skep_terminal::confirm::{warn, warn_and_pause};

/// Prints the findings of a dry run. A user at a terminal gets time to cancel if one of them has the code `grave`.
pub(super) async fn warn_of(findings: &[ChangeFinding], grave: Option<&str>) {
    let warnings = Vec::from_iter(findings.iter().map(ToString::to_string));
    if findings.iter().any(|finding| Some(finding.code.as_str()) == grave) {
        warn_and_pause(&warnings).await;
    } else {
        warn(&warnings);
    }
}
