//! `skep node reboot`. A host's shutdown hands its tasks over by itself (`packaging/skep.service`), so no node is
//! drained, and an interruption leaves nothing to undo.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::{ArgGroup, Args};
use skep_client::{Client, Failure};
use skep_rest::{ChangeFinding, Node, Service, ServiceMode};
use skep_terminal::flag_values::some_time;
use skep_terminal::{confirm, output};

use super::resolve;
use crate::hosts::{
    Consent, Lines, Lock, Logins, Member, Members, SshFlags, refuse, scripts, trouble, within,
};

/// Pause between two logins to a host that reboots. Firewalls ban those who try too often.
const LOGIN_PAUSE: Duration = Duration::from_secs(6);

/// Reboot the hosts of nodes over ssh, one at a time.
///
/// Tasks move to other nodes as a host shuts down; those with volumes stop and wait for it. The next host follows when
/// the node is ready and services have as many running tasks as before. Each node keeps its availability.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("which").args(["all", "nodes"]).required(true)))]
pub struct Reboot {
    /// Reboot all nodes: workers first, the leader last.
    #[arg(long)]
    all: bool,
    /// Reboot even if the swarm has no quorum meanwhile, or volumes would fail over.
    #[arg(short, long)]
    force: bool,
    /// Time for a host to come back, and again for its node and for the services.
    #[arg(long, value_name = "DURATION", value_parser = some_time, default_value = "10m")]
    timeout: Duration,
    #[command(flatten)]
    ssh: SshFlags,
    #[command(flatten)]
    consent: Consent,
    /// Ids or host names.
    nodes: Vec<String>,
}

impl Reboot {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut ids = Vec::new();
        for name in &self.nodes {
            ids.push(resolve(client, name).await?);
        }
        let nodes: Vec<Node> = client.get("/nodes").await?;
        let chosen: Vec<Node> =
            nodes.iter().filter(|node| self.all || ids.contains(&node.id)).cloned().collect();
        // One sick node may be rebooted itself. It goes first.
        let sick = chosen.iter().find(|node| trouble(node).is_some()).map(|node| &node.id);
        let others = nodes.iter().filter(|node| Some(&node.id) != sick);
        let mut problems: Vec<String> =
            others.filter_map(trouble).map(|it| format!("The swarm is not healthy: {it}")).collect();
        let mut warnings = Vec::new();
        for node in &chosen {
            for finding in client.get::<Vec<ChangeFinding>>(&format!("/nodes/{}/reboot", node.id)).await? {
                match finding.code.as_str() {
                    "lost-data" if !self.force => problems.push(format!("{finding} --force accepts it.")),
                    "stranded" => problems.push(finding.to_string()),
                    _ => warnings.push(finding.to_string()),
                }
            }
        }
        if !self.force && loses_quorum(&nodes, &chosen) {
            let text = "With fewer than three managers, nothing can be changed or rescheduled while one reboots. --force accepts that.";
            problems.push(text.into());
        }
        if !problems.is_empty() {
            return Err(refuse(&problems));
        }
        confirm::warn(&warnings);
        let members = Members::reach(client, chosen, &self.ssh, Logins::default()).await?;
        problems.extend(members.all.iter().filter_map(why_daemon_stays_down));
        if !problems.is_empty() {
            return Err(refuse(&problems));
        }
        let names: Vec<&str> = members.all.iter().map(Member::name).collect();
        if !self.consent.to(&format!("These hosts reboot, one at a time: {}", names.join(", ")))? {
            return Ok(());
        }
        Lock::around(&members, "node reboot", async |lock| {
            for (index, member) in members.all.iter().enumerate() {
                self.reboot(&members, lock, member).await.map_err(|reason| {
                    let left = names.get(index + 1..).unwrap_or_default().join(" ");
                    let left = if left.is_empty() {
                        left
                    } else {
                        format!("\nTo continue: skep node reboot {left}")
                    };
                    Failure::Invalid(format!("{}: {reason}{left}", member.name()))
                })?;
            }
            output::line("All hosts are back. \"skep service rebalance\" spreads the tasks again.")
        })
        .await
    }

    async fn reboot<'a>(&self, members: &Members, lock: &Lock<'a>, member: &'a Member) -> Result<(), String> {
        let (host, text) = (&member.host, |failure: Failure| failure.to_string());
        members
            .until_whole(Some(member), self.timeout)
            .await
            .map_err(|reason| format!("not rebooted, since {reason}"))?;
        let before = running(members).await?;
        lock.confirm().await.map_err(text)?;
        lock.avoid(Some(member));
        host.say("rebooting").map_err(text)?;
        host.run(scripts::REBOOT, &[]).await.map_err(text)?;
        let booted = within(self.timeout, Duration::ZERO, async || {
            tokio::time::sleep(LOGIN_PAUSE).await;
            let now = host.shell.run(scripts::BOOT_ID, &[], None).await.map_err(text)?.out;
            if Lines(&now).get("boot") == host.facts.get("boot") {
                Err("it has not shut down".into())
            } else {
                Ok(())
            }
        });
        booted.await.map_err(|reason| format!("the host is not back: {reason}"))?;
        lock.avoid(None);
        host.say("booted; waiting for the node and the services").map_err(text)?;
        members
            .until_back(member, None, self.timeout)
            .await
            .map_err(|reason| format!("the node is not back: {reason}"))?;
        within(self.timeout, Duration::ZERO, async || {
            shortfall(&before, &running(members).await?).map_or(Ok(()), Err)
        })
        .await?;
        host.say("ready").map_err(text)
    }
}

/// The running and the wanted tasks of each service that is no job.
type Counts = BTreeMap<String, (u64, u64)>;

async fn running(members: &Members) -> Result<Counts, String> {
    let services = async { members.manager().await?.0.get::<Vec<Service>>("/services?status=true").await };
    let services = services.await.map_err(|failure| failure.to_string())?.into_iter();
    let is_job = |mode: &ServiceMode| mode.replicated_job.is_some() || mode.global_job.is_some();
    let lasting = services.filter(|it| !it.spec.mode.as_ref().is_some_and(is_job));
    Ok(lasting
        .filter_map(|it| {
            Some((it.spec.name, it.service_status.map(|it| (it.running_tasks, it.desired_tasks))?))
        })
        .collect())
}

fn shortfall(before: &Counts, now: &Counts) -> Option<String> {
    now.iter().find_map(|(name, (running, wanted))| {
        let needed = before.get(name)?.0.min(*wanted);
        (*running < needed)
            .then(|| format!("{name} has {running} of its {needed} tasks back; see \"skep why {name}\""))
    })
}

fn why_daemon_stays_down(member: &Member) -> Option<String> {
    let facts = &member.host.facts;
    let reason = if facts.has("misconfigured") {
        facts.get("misconfigured").to_owned()
    } else if !facts.has("enabled") {
        format!("first run \"skep node add {}\"", facts.destination)
    } else {
        return None;
    };
    Some(format!("{}: its daemon would not start again: {reason}", member.name()))
}

fn loses_quorum(nodes: &[Node], chosen: &[Node]) -> bool {
    let is_manager = |node: &&Node| node.manager_status.is_some();
    nodes.iter().filter(is_manager).count() < 3 && chosen.iter().any(|node| is_manager(&node))
}

#[cfg(test)]
mod tests {
    use skep_rest::ManagerStatus;

    use super::*;

    #[test]
    fn a_manager_costs_the_quorum_unless_there_are_three() {
        let node = |id: &str| Node {
            id: id.into(),
            manager_status: Some(ManagerStatus::default()),
            ..Node::default()
        };
        let (nodes, worker) = (["a", "b", "c"].map(node), [Node::default()]);
        assert!(!loses_quorum(&nodes, &nodes) && !loses_quorum(&nodes[..2], &worker));
        assert!(loses_quorum(&nodes[..2], &nodes[..1]));
    }

    #[test]
    fn services_need_as_many_tasks_as_before_unless_they_want_fewer() {
        let counts = |running, wanted| Counts::from([("web".to_owned(), (running, wanted))]);
        assert!(shortfall(&counts(3, 3), &counts(2, 3)).unwrap().contains("web has 2 of its 3 tasks"));
        assert_eq!(
            (shortfall(&counts(2, 3), &counts(2, 3)), shortfall(&counts(3, 3), &counts(1, 1))),
            (None, None)
        );
    }
}
