//! `skep node reboot`. A host's shutdown hands its tasks over by itself (`packaging/skep.service`), so no node is
//! drained, and an interruption leaves nothing to undo.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::{ArgGroup, Args};
use skep_client::{Client, Failure, Filters, Query};
use skep_model::{MountKind, ServiceSpec};
use skep_rest::{Node, Service, ServiceMode, SwarmVolume, Task};
use skep_terminal::flag_values::some_time;
use skep_terminal::output;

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
        for node in chosen.iter().filter(|node| node.spec.availability == "pause") {
            problems.extend(outage_while_paused(client, node).await?);
        }
        if !self.force {
            problems.extend(risks(&nodes, &chosen, &client.get::<Vec<SwarmVolume>>("/swarm/volumes").await?));
        }
        if !problems.is_empty() {
            return Err(refuse(&problems));
        }
        for node in &chosen {
            for (service, why) in stranded(client, node).await? {
                output::warning(&format!(
                    "WARNING: {service} is down while {} reboots: {why}",
                    node.description.hostname
                ));
            }
        }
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

/// The services that no other node can take, each with the reason.
async fn stranded(client: &Client, node: &Node) -> Result<BTreeMap<String, String>, Failure> {
    client.get(&format!("/nodes/{}/stranded", node.id)).await
}

/// A paused node starts no tasks, so those that no other node can take would stay down.
async fn outage_while_paused(client: &Client, node: &Node) -> Result<Option<String>, Failure> {
    let stranded = stranded(client, node).await?;
    let volumes: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
    let held =
        volumes.into_iter().filter(|volume| volume.node_id == node.id && (volume.in_use || volume.host_path));
    let mut services = BTreeSet::from_iter(held.map(|volume| volume.service).chain(stranded.into_keys()));
    let filters = Filters::default().with("node", &node.id).with("desired-state", "running").json();
    let tasks: Option<Vec<Task>> =
        client.get(Query::new("/tasks").with_some("filters", filters.as_deref()).as_str()).await?;
    for service in client.get::<Vec<Service>>("/services").await? {
        if is_tied_to_host(&service) && tasks.iter().flatten().any(|task| task.service_id == service.id) {
            services.insert(service.spec.name);
        }
    }
    if services.is_empty() {
        return Ok(None);
    }
    let (name, services) = (&node.description.hostname, Vec::from_iter(services).join(", "));
    Ok(Some(format!(
        "{name} is paused, so {services} would not start there again. First run \"skep node update --availability active {name}\"."
    )))
}

/// Whether it is global, or mounts a path that other hosts may lack.
fn is_tied_to_host(service: &Service) -> bool {
    ServiceSpec::try_from(service.spec.clone()).is_ok_and(|spec| {
        let container = &spec.task.container;
        let mut paths = container.mounts.iter().filter(|mount| matches!(mount.kind, MountKind::Bind { .. }));
        spec.mode.is_global() || paths.any(|mount| !container.has_copy_of(mount))
    })
}

/// What the reboots would cost besides time.
fn risks(nodes: &[Node], chosen: &[Node], volumes: &[SwarmVolume]) -> Vec<String> {
    let managers = nodes.iter().filter(|node| node.manager_status.is_some()).count();
    let quorum = (managers < 3 && chosen.iter().any(|node| node.manager_status.is_some())).then(|| {
        "With fewer than three managers, nothing can be changed or rescheduled while one reboots. --force accepts that.".to_owned()
    });
    let fails_over = |volume: &&SwarmVolume| {
        volume.in_use
            && volume.protection.as_ref().is_some_and(|it| it.auto_failover)
            && chosen.iter().any(|it| it.id == volume.node_id)
    };
    let failovers = volumes.iter().filter(fails_over).map(|SwarmVolume { name, hostname, service, .. }| {
        format!("The volume {name} would fail over while {hostname} reboots. Run \"skep stop {service}\" first, or accept that with --force.")
    });
    quorum.into_iter().chain(failovers).collect()
}

#[cfg(test)]
mod tests {
    use skep_rest::{ManagerStatus, VolumeProtection};

    use super::*;

    #[test]
    fn a_lost_quorum_and_a_failover_are_risks() {
        let node = |id: &str| Node {
            id: id.into(),
            manager_status: Some(ManagerStatus::default()),
            ..Node::default()
        };
        let (nodes, worker) = (["a", "b", "c"].map(node), [Node::default()]);
        assert_eq!((risks(&nodes, &nodes, &[]), risks(&nodes[..2], &worker, &[])), (vec![], vec![]));
        assert!(risks(&nodes[..2], &nodes[..1], &[])[0].contains("fewer than three managers"));
        let protection = Some(VolumeProtection { auto_failover: true, ..VolumeProtection::default() });
        let volumes =
            [SwarmVolume { node_id: "c".into(), in_use: true, protection, ..SwarmVolume::default() }];
        assert!(risks(&nodes, &nodes, &volumes)[0].contains("would fail over"));
        assert!(risks(&nodes, &nodes[..2], &volumes).is_empty());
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
