//! `skep doctor`.

use std::time::Duration;

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure};
use skep_rest::Diagnosis;
use skep_terminal::output;

const PING_PATIENCE: Duration = Duration::from_secs(10);

/// Check the swarm for problems: each node tests itself and its connections to other nodes. Shows the cause
/// of each fault and how to fix it.
#[derive(Debug, Default, Args)]
#[command(
    after_help = "Exit code: 0 if no fault was found, 1 otherwise. A service that is down counts only with --strict. Takes up to \
                        ten seconds. Also works on workers. Outside a swarm, only this host is checked."
)]
pub struct Doctor {
    /// Print the findings as JSON.
    #[arg(long)]
    json: bool,
    /// Restore network rules, routes and settings that other programs changed, on every node. Run this on a
    /// manager.
    #[arg(long)]
    repair: bool,
    /// Also exit with 1 if a service is down.
    #[arg(long)]
    strict: bool,
}

impl Doctor {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        self.run_for(client, |_| true).await
    }

    /// Prints all findings, but fails only for faults at the places that `counts` accepts.
    pub(crate) async fn run_for(self, client: &Client, counts: impl Fn(&str) -> bool) -> Result<(), Failure> {
        let asking = async {
            if self.repair { client.post("/doctor", &()).await } else { client.get("/doctor").await }
        };
        let value: Value = tokio::select! {
            answer = asking => answer?,
            // Over ssh, the user may be typing a password.
            failure = until_daemon_hangs(client), if client.is_local() => return Err(failure),
        };
        let found: Diagnosis = serde_json::from_value(value.clone())
            .map_err(|error| Failure::operation("the daemon's answer to /doctor cannot be read", error))?;
        if self.json {
            output::line(value.to_string())?;
        } else {
            output::line(summary(&found))?;
            found
                .findings
                .iter()
                .try_for_each(|finding| output::line(format!("\n{}", output::finding(finding))))?;
        }
        let faults = found
            .findings
            .iter()
            .any(|finding| (finding.is_fault() || (self.strict && finding.outage)) && counts(&finding.place));
        if faults { Err(Failure::FaultsFound) } else { Ok(()) }
    }
}

/// Ends when the daemon does not even answer a ping. Alerts about a silent node send people here.
async fn until_daemon_hangs(client: &Client) -> Failure {
    loop {
        tokio::time::sleep(PING_PATIENCE).await;
        if tokio::time::timeout(PING_PATIENCE, client.ping()).await.is_err() {
            let advice = "it hangs, or is still starting. Read its log with \"journalctl -u skep -e\"; \"systemctl restart skep\" \
                          leaves containers running";
            return Failure::operation("the daemon does not answer", advice);
        }
    }
}

fn summary(found: &Diagnosis) -> String {
    let Diagnosis { checks, nodes, pairs, took_ms, findings } = found;
    let faults = findings.iter().filter(|finding| finding.is_fault() || finding.outage).count();
    let warnings = findings.len() - faults;
    let count = |count: usize, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
    let mut result = if faults == 0 { "no fault found".to_owned() } else { count(faults, "fault") };
    if warnings > 0 {
        result += &format!(", {}", count(warnings, "warning"));
    }
    let nodes = count(*nodes as usize, "node");
    let pairs = if *pairs == 0 { String::new() } else { format!(" and {}", count(*pairs as usize, "pair")) };
    let seconds = *took_ms as f64 / 1000.0;
    format!("{} on {nodes}{pairs}: {result} ({seconds:.1} s)", count(*checks as usize, "check"))
}

#[cfg(test)]
mod tests {
    use skep_rest::Finding;

    use super::*;

    #[test]
    fn the_first_line_says_how_much_was_looked_at_and_found() {
        let mut found = Diagnosis { checks: 12, nodes: 3, pairs: 6, took_ms: 2140, findings: Vec::new() };
        assert_eq!(summary(&found), "12 checks on 3 nodes and 6 pairs: no fault found (2.1 s)");
        let finding = |severity: &str| Finding { severity: severity.into(), ..Finding::default() };
        found.findings = vec![finding("WARN")];
        assert_eq!(summary(&found), "12 checks on 3 nodes and 6 pairs: no fault found, 1 warning (2.1 s)");
        found.findings = vec![finding("FAULT"), finding("FAULT"), finding("WARN")];
        (found.nodes, found.pairs) = (1, 0);
        assert_eq!(summary(&found), "12 checks on 1 node: 2 faults, 1 warning (2.1 s)");
    }
}
