//! Carries out a plan.

use std::time::Duration;

use skep_client::{Client, Failure, Nothing, Query, RemoteFailure};
use skep_rest::{Info, Node, NodeSpec, Swarm, SwarmUnlockKey};

use super::access::Access;
use super::former_nodes::{is_former_node, retire};
use super::network::{leader_address, manager_port};
use super::plan::{Entry, HostPlan, Plan, Role};
use super::target::{Target, existing};
use super::{firewall, trials};
use crate::hosts::{Host, patiently, scripts, together, trouble, within};
use crate::node::change;

/// How long a node may take to become ready, or a manager.
const READY: Duration = Duration::from_secs(120);
/// How long the other nodes get to connect again, after a repair has let them reach the managers.
const RECONNECTED: Duration = Duration::from_secs(15);
/// How long they must stay connected. The return of a manager that was cut off can cause an election.
const SETTLED: Duration = Duration::from_secs(2);
const PROMOTABLE: &str = skep_model::Node::PROMOTABLE_LABEL;

pub(super) async fn carry_out(plan: &Plan, hosts: &[Host], target: &mut Target) -> Result<(), Failure> {
    let (all, manager) = (|| plan.hosts.iter().zip(hosts), target.manager.clone());
    together(all().map(|(own, host)| grant_access(own, host, target.nodes()))).await?;
    // Logins take turns. Of two questions for a passphrase, the first answer would turn the terminal's echo on for the second.
    for (own, host) in all() {
        renew_login(own, host).await?;
    }
    together(all().filter(|(own, _)| own.installs && own.is_new()).map(|(_, host)| host.install())).await?;
    // One at a time, for the sake of the quorum.
    for (_, host) in all().filter(|(own, _)| own.installs && !own.is_new()) {
        install_on_node(&manager, host).await?;
    }
    target.adopt()?;
    if let Some((own, host)) = all().find(|(own, _)| own.entry == Entry::Creates) {
        host.say("creating the swarm")?;
        let encrypt = if plan.network.encrypts { " --encrypt-networks" } else { "" };
        host.run(scripts::SWARM, &[("words", &format!("init --advertise-addr {}{encrypt}", own.address))])
            .await?;
    }
    if plan.network.begins_to_encrypt {
        encrypt_networks(&manager).await?;
    }
    let known = existing(&manager).await?;
    let leader = leader_address(&known.nodes)
        .ok_or_else(|| Failure::Invalid("the swarm has no leader with an IPv4 address".into()))?;
    let invitation = format!("--token {} {leader}", known.swarm.join_tokens.worker);
    let joining = all().filter(|(own, _)| own.entry == Entry::Joins);
    together(joining.map(|(own, host)| join(plan, own, host, &invitation, &manager))).await?;

    let mut changed = Vec::new();
    for (own, host) in all().filter(|(own, _)| own.entry != Entry::LooksOn || own.role == Role::Promoted) {
        let id = node_id(host).await?;
        target.remember(&known.swarm.cluster.id, &id, host)?;
        changed.push((own, host, id));
    }
    // A manager that is not ready would cost the quorum, and two managers are worse than one.
    for (_, host, id) in &changed {
        until_ready(&manager, id, host).await?;
    }
    for (own, host, id) in &changed {
        if own.role == Role::Promoted {
            host.say("becoming a manager")?;
            change_node(&manager, id, |spec| "manager".clone_into(&mut spec.role)).await?;
        }
        let node = until_ready(&manager, id, host).await?;
        host.say(&format!(
            "ready as a {}, with Skep {}",
            node.spec.role, node.description.engine.engine_version
        ))?;
    }
    for former in target.swarm.iter().flat_map(|swarm| &swarm.former_nodes) {
        if let Some(host) = hosts.iter().find(|host| is_former_node(former, &host.facts)) {
            retire(&manager, former, host).await?;
        }
    }
    until_reconnected(&manager, plan, hosts).await;
    Ok(())
}

/// Waits a little for the hosts whose daemons run. Those that stay away are left to the closing checks, which say why.
async fn until_reconnected(manager: &Client, plan: &Plan, hosts: &[Host]) {
    let repaired =
        plan.hosts.iter().zip(hosts).filter(|(own, _)| own.entry == Entry::IsThere && own.is_manager());
    // A manager's agent may be back before its Raft is, so each is asked itself.
    let repaired = Vec::from_iter(repaired.map(|(_, host)| &host.client));
    let steady = if repaired.is_empty() || hosts.len() == 1 { Duration::ZERO } else { SETTLED };
    let connected = within(RECONNECTED, steady, async || {
        for client in repaired.iter().copied().chain([manager]) {
            let nodes: Vec<Node> = client.get("/nodes").await.map_err(|failure| failure.to_string())?;
            let mut running =
                nodes.iter().filter(|node| hosts.iter().any(|host| host.facts.node_id() == node.id));
            if let Some(reason) = running.find_map(trouble) {
                return Err(reason);
            }
        }
        Ok(())
    });
    drop(connected.await);
}

async fn grant_access(own: &HostPlan, host: &Host, nodes: &[Node]) -> Result<(), Failure> {
    let access = Access::of(&host.facts, own.entry);
    firewall::open_to_outside(own, host, &access.web_ports, manager_port(nodes, &host.facts)).await?;
    if own.is_new() || !access.records.is_empty() {
        let user = if access.admits_user { host.facts.get("user") } else { "" };
        host.run(scripts::GRANT, &[("user", user), ("records", &access.records.join(" "))]).await?;
    }
    Ok(())
}

/// A new group counts from the next login on.
async fn renew_login(own: &HostPlan, host: &Host) -> Result<(), Failure> {
    let facts = &host.facts;
    if Access::of(facts, own.entry).admits_user
        || (facts.has("grouped") && !facts.has("grouped-in-this-login"))
    {
        host.shell.log_out().await;
        host.run("true", &[]).await?;
    }
    Ok(())
}

/// The daemon restarts for it, which locks a manager with autolock.
async fn install_on_node(manager: &Client, host: &Host) -> Result<(), Failure> {
    let has_autolock = manager.get::<Swarm>("/swarm").await?.cluster.spec.autolock();
    let key: Option<SwarmUnlockKey> =
        if has_autolock { Some(manager.get("/swarm/unlockkey").await?) } else { None };
    host.install().await?;
    if until_started(host).await?.swarm.local_node_state == "locked" {
        let _: Nothing = host.client.post("/swarm/unlock", &key).await?;
    }
    until_ready(manager, host.facts.node_id(), host).await.map(drop)
}

/// Waits until a daemon that has just started knows its state in the swarm.
pub(super) async fn until_started(host: &Host) -> Result<Info, Failure> {
    let started = patiently(async || match host.client.get::<Info>("/info").await? {
        info if info.swarm.local_node_state == "pending" => {
            Err(Failure::Invalid("its daemon is still starting".into()))
        }
        info => Ok(info),
    });
    started.await.map_err(|reason| Failure::operation(&host.facts.destination, reason))
}

async fn encrypt_networks(manager: &Client) -> Result<(), Failure> {
    let mut cluster = manager.get::<Swarm>("/swarm").await?.cluster;
    cluster.spec.encryption_config.encrypt_networks = Some(true);
    let query = Query::new("/swarm/update").with("version", cluster.version.index.to_string());
    manager.post::<Nothing>(query.as_str(), &cluster.spec).await.map(drop)
}

async fn join(
    plan: &Plan,
    own: &HostPlan,
    host: &Host,
    invitation: &str,
    manager: &Client,
) -> Result<(), Failure> {
    host.say("joining the swarm")?;
    let words = format!("join --advertise-addr {} {invitation}", own.address);
    if let Err(failure) = host.run(scripts::SWARM, &[("words", &words)]).await {
        // A firewall that rejects connections passes the trial of the paths.
        let is_blocked = failure.remote() == Some(RemoteFailure::PeerUnreachable);
        return Err(if is_blocked {
            Failure::Invalid(format!("{failure}\n{}", trials::blocked_advice(plan)))
        } else {
            failure
        });
    }
    if own.role == Role::WorkerByDefault {
        change_node(manager, &node_id(host).await?, |spec| {
            spec.labels.insert(PROMOTABLE.into(), "true".into());
        })
        .await?;
    }
    Ok(())
}

pub(super) async fn node_id(host: &Host) -> Result<String, Failure> {
    Ok(host.client.get::<Info>("/info").await?.swarm.node_id)
}

/// A node that has just joined is still changing its own record.
pub(super) async fn change_node(
    manager: &Client,
    id: &str,
    edit: impl Fn(&mut NodeSpec),
) -> Result<(), Failure> {
    patiently(async || change(manager, id, &edit).await).await.map_err(Failure::Invalid)
}

async fn until_ready(manager: &Client, id: &str, host: &Host) -> Result<Node, Failure> {
    let mut node = Node::default();
    let ready = within(READY, Duration::ZERO, async || {
        node = manager.get(&format!("/nodes/{id}")).await.map_err(|failure| failure.to_string())?;
        trouble(&node).map_or(Ok(()), Err)
    });
    let advice = |reason| format!("{reason}; \"skep doctor\" may tell why");
    ready.await.map_err(|reason| Failure::operation(&host.facts.destination, advice(reason)))?;
    Ok(node)
}
