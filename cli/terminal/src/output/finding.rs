//! Formats a finding of `skep doctor`.

use skep_rest::Finding;

use super::one_line;

/// The fault, its cause and its fix, each on a line of its own.
pub fn finding(finding: &Finding) -> String {
    let Finding { severity, place, failed, cause, fix, .. } = finding;
    let severity = if finding.outage { "FAULT" } else { severity };
    let mut lines = vec![one_line(&format!("{severity:<5}  {place}: {failed}")).to_string()];
    for (label, text) in [("cause:", cause), ("fix:", fix)].into_iter().filter(|(_, text)| !text.is_empty()) {
        lines.push(format!("       {label:<6} {}", one_line(text)));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_cause_and_fix_have_a_line_each() {
        let [severity, place, failed, cause, fix] =
            ["WARN", "one", "it is slow", "a disk", "buy another"].map(String::from);
        let found = Finding { severity, place, failed, cause, fix, ..Finding::default() };
        assert_eq!(
            finding(&found),
            "WARN   one: it is slow\n       cause: a disk\n       fix:   buy another"
        );
    }
}
