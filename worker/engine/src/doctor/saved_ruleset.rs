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
    let (effect, cause) = if is_of_older_version {
        (
            "the host may boot without its firewall",
            "nft cannot read back those of version 0.5 or earlier, and then loads nothing of the file",
        )
    } else {
        (
            "outdated ones are loaded at boot",
            "until the daemon replaces them, they block the ports that were published when they were saved",
        )
    };
    let finding = Finding::warning(Check::Network, format!("{path} has Skep's own rules, so {effect}"));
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
}
