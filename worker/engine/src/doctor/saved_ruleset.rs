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
    ruleset.lines().any(|line| ["table ip skep {", "table ip6 skep {"].contains(&line.trim())).then(|| {
        Finding::warning(
            Check::Network,
            format!("{path} has Skep's own rules, so the host may boot without its firewall"),
        )
        .cause("nft cannot read them back, and then loads nothing of the file")
        .fix(format!("delete the tables named skep from it, and check it with \"nft -c -f {path}\""))
    })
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
