//! Finds Skep's nftables rules in the file that the host loads at boot, where `nft list ruleset` puts them.

use skep_model::{Check, Finding};

/// Debian's and RHEL's.
const FILES: [&str; 2] = ["/etc/nftables.conf", "/etc/sysconfig/nftables.conf"];

pub(super) async fn check_saved_ruleset() -> Vec<Finding> {
    let mut found = Vec::new();
    for path in FILES {
        found.extend(judge(path, &tokio::fs::read_to_string(path).await.unwrap_or_default()));
    }
    found
}

fn judge(path: &str, ruleset: &str) -> Option<Finding> {
    if !ruleset.lines().any(|line| ["table ip skep {", "table ip6 skep {"].contains(&line.trim())) {
        return None;
    }
    let is_of_older_version = ruleset.contains("comment \"skep-");
    let cause = if is_of_older_version {
        "nft cannot read back those of version 0.5 or earlier, and then loads nothing of the file"
    } else {
        "an nft older than 1.0.6 may refuse the whole file. A newer one loads it, and the saved ports stay blocked until the daemon runs"
    };
    let finding = Finding::warning(
        Check::Network,
        format!("{path} has Skep's own rules, so the host may boot without its firewall"),
    );
    Some(
        finding
            .cause(cause)
            .fix(format!("delete the tables named skep from it, and check it with \"nft -c -f {path}\"")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_saved_table_of_ours_is_named() {
        assert!(judge("file", "flush ruleset\ntable ip skep {\n}").is_some());
        assert!(judge("file", "# table ip skep {\ntable inet filter {\n}").is_none());
    }

    #[test]
    fn the_cause_tells_the_rules_of_an_older_version_apart() {
        let cause = |rule: &str| judge("file", &format!("table ip skep {{\n{rule}\n}}")).unwrap().cause;
        assert!(cause("accept comment \"skep-1\"").contains("version 0.5"));
        assert!(cause("accept").contains("older than 1.0.6"));
    }
}
