//! The flags of `skep swarm upgrade`, and the order of its steps.

use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use futures::future::join_all;
use skep_client::{Client, Failure, config_directory};
use skep_model::version::{TooOld, is_supported};
use skep_rest::Node;
use skep_terminal::flag_values::some_time;
use skep_terminal::output;

use super::hold;
use super::step::Step;
use crate::hosts::{
    BinaryFlags, Consent, Lock, Logins, Members, SshFlags, get_after_restart, refuse, scripts,
};
use crate::swarm::backup::save_state;

/// Upgrade Skep on all nodes over ssh, one at a time. Containers keep running.
///
/// The swarm is backed up first. A node that does not come back gets its old binary again, and the upgrade stops there.
/// The data format changes only when all nodes are healthy; until then, --binary may also name the older version. After
/// an interruption, run the command again. For hosts that were installed from the package, --binary names the new
/// package.
#[derive(Debug, Args)]
pub struct Upgrade {
    #[command(flatten)]
    binaries: BinaryFlags,
    #[command(flatten)]
    ssh: SshFlags,
    /// File for the backup [default: a new one beside the contexts].
    #[arg(long, value_name = "FILE")]
    backup: Option<PathBuf>,
    /// Time for a daemon to start, and again for its node to become ready.
    #[arg(long, value_name = "DURATION", value_parser = some_time, default_value = "30s")]
    timeout: Duration,
    #[command(flatten)]
    consent: Consent,
}

impl Upgrade {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let binaries = self.binaries.find()?;
        let nodes: Vec<Node> = get_after_restart(client, "/nodes").await?;
        check_versions(&nodes)?;
        let was_held = nodes.iter().any(hold::is_on);
        let members = Members::reach(client, nodes, &self.ssh, Logins::with_digests()).await?;
        let mut steps = Step::for_all(&members, &binaries)?;
        if !was_held && steps.iter().all(Step::is_done) {
            return output::line("All nodes run this binary already.");
        }
        let lines: Vec<String> = steps.iter().map(Step::describe).collect();
        if !self
            .consent
            .to(&format!("After a backup, one daemon at a time is replaced:\n{}", lines.join("\n")))?
        {
            return Ok(());
        }
        Lock::around(&members, "swarm upgrade", async |lock| self.carry_out(&members, lock, &mut steps).await)
            .await
    }

    async fn carry_out(
        &self,
        members: &Members,
        lock: &Lock<'_>,
        steps: &mut [Step<'_>],
    ) -> Result<(), Failure> {
        let was_held = members.manager().await?.1.iter().any(hold::is_on);
        if let Err(failure) = self.prepare(members, steps, was_held).await {
            unstage(members).await;
            return Err(failure);
        }
        lock.confirm().await?;
        hold::begin(members).await?;
        let Err(failure) = self.replace(members, lock, steps).await else {
            lock.confirm().await?;
            hold::end(members).await?;
            return output::line("All nodes are upgraded.");
        };
        unstage(members).await;
        let is_mixed = was_held || steps.iter().any(Step::has_changed);
        if !is_mixed && let Err(failure) = hold::end(members).await {
            output::warning(&format!("Warning: the swarm still counts as being upgraded: {failure}"));
        }
        let outcome = match is_mixed {
            true => {
                "The upgrade has stopped, and the swarm keeps its data format. Run the command again, or go back by naming the old version with --binary."
            }
            false => "The upgrade has stopped, and no node was upgraded.",
        };
        Err(Failure::Invalid(format!("{failure}\n{outcome}")))
    }

    /// All that can fail before a daemon is touched.
    async fn prepare(
        &self,
        members: &Members,
        steps: &mut [Step<'_>],
        was_held: bool,
    ) -> Result<(), Failure> {
        let whole = members.until_whole(members.all.first(), self.timeout).await;
        whole.map_err(|reason| refuse(&[format!("The swarm is not healthy: {reason}")]))?;
        save_state(members.manager().await?.0, &self.backup.clone().map_or_else(usual_backup, Ok)?).await?;
        let staged = join_all(steps.iter_mut().map(|step| step.stage(was_held))).await;
        let problems: Vec<String> =
            staged.iter().filter_map(|it| Some(it.as_ref().err()?.to_string())).collect();
        if problems.is_empty() { Ok(()) } else { Err(refuse(&problems)) }
    }

    async fn replace(
        &self,
        members: &Members,
        lock: &Lock<'_>,
        steps: &mut [Step<'_>],
    ) -> Result<(), Failure> {
        let unhealthy = |reason| Failure::operation("the swarm is not healthy", reason);
        for step in steps {
            members.until_whole(Some(step.member), self.timeout).await.map_err(unhealthy)?;
            lock.confirm().await?;
            step.carry_out(members, self.timeout).await?;
        }
        // The managers may not yet have missed a daemon that has died since.
        let checks = members.all.iter().map(async |member| {
            let back = members.until_back(member, None, self.timeout).await;
            back.map_err(|reason| Failure::operation(format!("{} is not healthy", member.name()), reason))
        });
        join_all(checks).await.into_iter().collect()
    }
}

/// Refuses a swarm with a node that could not work with the upgraded ones.
fn check_versions(nodes: &[Node]) -> Result<(), TooOld> {
    for node in nodes {
        let version = &node.description.engine.engine_version;
        let has_connected = !version.is_empty();
        if has_connected && !is_supported(version) {
            return Err(TooOld::Daemon(format!("node {}", node.description.hostname)));
        }
    }
    Ok(())
}

/// Removes the uploads, as far as the hosts answer.
async fn unstage(members: &Members) {
    join_all(members.all.iter().map(|member| member.host.run(scripts::UNSTAGE, &[]))).await;
}

fn usual_backup() -> Result<PathBuf, Failure> {
    let directory = config_directory().ok_or_else(|| Failure::Invalid("name a file with --backup".into()))?;
    let directory = directory.join("backups");
    let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&directory);
    made.map_err(|error| Failure::file(&directory, error))?;
    Ok(directory.join(format!("before-upgrade-{}", jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S%.3f"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swarm_with_a_node_from_before_the_last_release_is_refused() {
        let node = |name: &str, version: &str| {
            let mut node = Node::default();
            node.description.hostname = name.into();
            node.description.engine.engine_version = version.into();
            node
        };
        assert_eq!(check_versions(&[node("a", "0.6.0"), node("", "")]), Ok(()));
        assert_eq!(
            check_versions(&[node("a", "0.6.0"), node("b", "0.5.0")]),
            Err(TooOld::Daemon("node b".into()))
        );
    }
}
