//! The hosts of all nodes of a swarm. Its managers are asked through their hosts, so any of them may be restarted.

use std::time::Duration;

use clap::Args;
use futures::future::join_all;
use serde::de::DeserializeOwned;
use skep_client::contexts::Contexts;
use skep_client::{Client, Failure, Nothing, Shell};
use skep_rest::{Info, Node, Swarm, SwarmUnlockKey};

use super::{Facts, Host, Lines, Logins, get_after_restart, refuse, scripts, trouble, within};

/// How long a node must stay healthy after its restart. A daemon that crashes soon after its start is not.
const STEADY: Duration = Duration::from_secs(2);
/// After this time, the next manager is asked.
const ANSWER: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub(crate) struct SshFlags {
    /// How ssh reaches a host that "skep node add" has not added from this computer: [USER@]HOST[:PORT]. Can be
    /// repeated.
    #[arg(long, value_name = "DESTINATION", value_delimiter = ',')]
    ssh: Vec<String>,
}

/// A node as it was at the beginning, and its host.
#[derive(Debug)]
pub(crate) struct Member {
    pub node: Node,
    pub(crate) host: Host,
}

/// Workers come first and the leader last, so that the least depends on the first, and there is one election.
#[derive(Debug)]
pub(crate) struct Members {
    pub(crate) all: Vec<Member>,
    /// The daemon that the user has chosen.
    chosen: Client,
    unlock_key: Option<SwarmUnlockKey>,
}

impl Members {
    /// Logs in to the hosts of these nodes, and checks that each is the node that it should be.
    pub(crate) async fn reach(
        client: &Client,
        nodes: Vec<Node>,
        flags: &SshFlags,
        mut logins: Logins,
    ) -> Result<Self, Failure> {
        let named = flags.ssh.iter().map(|it| Shell::parse(it)).collect::<Result<_, _>>()?;
        let is_locked = get_after_restart::<Swarm>(client, "/swarm").await?.cluster.spec.autolock();
        let unlock_key =
            if is_locked { Some(get_after_restart(client, "/swarm/unlockkey").await?) } else { None };
        let in_swarm: Vec<Node> = get_after_restart(client, "/nodes").await?;
        let (mut hosts, mut problems) = (Vec::new(), Vec::new());
        let mut sort = async |reached: Vec<Result<Host, Failure>>, hosts: &mut Vec<Host>| {
            for host in reached {
                match unlocked(host, unlock_key.as_ref()).await {
                    Ok(host) if in_swarm.iter().any(|node| node.id == host.facts.node_id()) => {
                        hosts.push(host)
                    }
                    Ok(host) => problems.push(no_member(&host.facts)),
                    Err(failure) => problems.push(failure.to_string()),
                }
            }
        };
        sort(logins.reach(named).await, &mut hosts).await;
        let missing = nodes.iter().filter(|node| hosts.iter().all(|host| host.facts.node_id() != node.id));
        let remembered = remembered(client, missing).await?;
        sort(logins.reach(remembered).await, &mut hosts).await;
        let (mut all, all_answered) = (Vec::new(), problems.is_empty());
        for node in nodes {
            match hosts.iter().position(|host| host.facts.node_id() == node.id) {
                Some(at) => all.push(Member { node, host: hosts.swap_remove(at) }),
                None if node.status.state == "down" => problems.push(format!(
                    "{0} is down: bring it back, or run \"skep node rm {0}\", which also gives up its volumes",
                    node.description.hostname
                )),
                // It may be one of the hosts that have a problem already.
                None if !all_answered => {}
                None => problems.push(format!(
                    "{}: no known ssh login leads to its daemon. Make sure that it runs, and name its host with --ssh [USER@]HOST",
                    node.description.hostname
                )),
            }
        }
        if !problems.is_empty() {
            return Err(refuse(&problems));
        }
        all.sort_by_cached_key(|it| {
            (
                trouble(&it.node).is_none(),
                it.node.manager_status.as_ref().map(|it| it.leader),
                it.name().to_owned(),
            )
        });
        Ok(Self { all, chosen: client.clone(), unlock_key })
    }

    /// A manager that answers, and the nodes as it sees them.
    pub(crate) async fn manager(&self) -> Result<(&Client, Vec<Node>), Failure> {
        self.ask("/nodes", None).await
    }

    /// The first manager that answers, and its answer.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        path: &str,
        but: Option<&Member>,
    ) -> Result<(&Client, T), Failure> {
        let managers = self.all.iter().filter(|it| it.is_manager()).map(|it| &it.host.client);
        let is_there = |client: &&Client| but.is_none_or(|but| but.host.client.host() != client.host());
        let mut failure = Failure::Invalid("no manager answers".into());
        for client in managers.chain([&self.chosen]).filter(is_there) {
            match tokio::time::timeout(ANSWER, client.get(path)).await {
                Ok(Ok(answer)) => return Ok((client, answer)),
                Ok(Err(refused)) => failure = refused,
                Err(_) => {}
            }
        }
        Err(failure)
    }

    /// Refuses a plan that another command has overtaken, as while the user was reading it.
    pub(super) async fn check_unchanged(&self) -> Result<(), Failure> {
        let checks = self.all.iter().map(async |Member { host, .. }| {
            let now = host.run(scripts::SURVEY, &[("digest", "")]).await?;
            match ["boot", "running"].into_iter().all(|key| Lines(&now).get(key) == host.facts.get(key)) {
                true => Ok(()),
                false => Err(refuse(&[format!(
                    "{} was rebooted or upgraded meanwhile: run the command again.",
                    host.facts.name()
                )])),
            }
        });
        join_all(checks).await.into_iter().collect()
    }

    /// Waits until all nodes are healthy, or all but one.
    pub(crate) async fn until_whole(&self, but: Option<&Member>, limit: Duration) -> Result<(), String> {
        within(limit, Duration::ZERO, async || {
            let nodes = self.manager().await.map_err(|failure| failure.to_string())?.1;
            let mut others = nodes.iter().filter(|node| but.is_none_or(|but| but.node.id != node.id));
            others.find_map(trouble).map_or(Ok(()), Err)
        })
        .await
    }

    /// Waits until a node whose daemon has started takes part again, with this version. Unlocks it if need be.
    pub(crate) async fn until_back(
        &self,
        member: &Member,
        version: Option<&str>,
        limit: Duration,
    ) -> Result<(), String> {
        within(limit, STEADY, async || {
            self.check(member, version).await.map_err(|failure| failure.to_string())
        })
        .await
    }

    async fn check(&self, member: &Member, version: Option<&str>) -> Result<(), Failure> {
        let own = &member.host.client;
        let swarm = own.get::<Info>("/info").await?.swarm;
        if let Some(key) = self.unlock_key.as_ref().filter(|_| swarm.local_node_state == "locked") {
            let _: Nothing = own.post("/swarm/unlock", key).await?;
        }
        if swarm.local_node_state != "active" {
            return Err(Failure::Invalid(
                format!("its state is {} {}", swarm.local_node_state, swarm.error).trim().into(),
            ));
        }
        // A manager must be able to answer for the swarm itself.
        let nodes = if member.is_manager() { own.get("/nodes").await? } else { self.manager().await?.1 };
        let node = nodes.iter().find(|node| node.id == member.node.id);
        let node = node.ok_or_else(|| Failure::Invalid("it was removed from the swarm".into()))?;
        let known = &node.description.engine.engine_version;
        let stale =
            version.filter(|it| it != known).map(|_| format!("the managers last heard from version {known}"));
        trouble(node).or(stale).map_or(Ok(()), |reason| Err(Failure::Invalid(reason)))
    }
}

impl Member {
    pub(crate) fn name(&self) -> &str {
        &self.node.description.hostname
    }

    pub(crate) fn is_manager(&self) -> bool {
        self.node.manager_status.is_some()
    }
}

/// Unlocks a manager that an interrupted command has restarted.
async fn unlocked(host: Result<Host, Failure>, key: Option<&SwarmUnlockKey>) -> Result<Host, Failure> {
    let mut host = host?;

    if let Some(key) = key.filter(|_| host.facts.is_locked())
        && host.client.post::<Nothing>("/swarm/unlock", key).await.is_ok()
    {
        host.say("unlocked")?;
        host.facts.info = Some(host.client.get("/info").await?);
    }
    Ok(host)
}

/// Why a host is none of the nodes. An interrupted command may have left it so.
fn no_member(host: &Facts) -> String {
    let reason = match &host.info {
        _ if host.is_locked() => "its daemon is locked: run \"skep swarm unlock\" there".to_owned(),
        Some(_) => "no node of this swarm runs there".to_owned(),
        None if host.has("replaced") => format!(
            "its daemon has died after an upgrade. To go back, run \"mv {} {}\" there, and start it",
            host.get("replaced"),
            host.get("program")
        ),
        None => "its daemon is not running".to_owned(),
    };
    format!("{}: {reason}", host.destination)
}

/// The hosts of these nodes that the context knows, or that the client itself leads to.
async fn remembered(client: &Client, nodes: impl Iterator<Item = &Node>) -> Result<Vec<Shell>, Failure> {
    let contexts = Contexts::read()?;
    let context = contexts.name_of(client.host()).and_then(|name| contexts.get(name).ok());
    let mut known = context.map(|context| context.nodes.clone()).unwrap_or_default();
    if Shell::parse(client.host()).is_ok() {
        known.insert(
            get_after_restart::<Info>(client, "/info").await?.swarm.node_id,
            client.host_in_use().to_owned(),
        );
    }
    nodes.filter_map(|node| known.get(&node.id)).map(|it| Shell::parse(it)).collect()
}
