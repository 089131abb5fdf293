//! Carries out a plan.

use std::time::Duration;

use futures::future::join_all;
use skep_client::{Client, Failure};
use skep_rest::{Info, Node};

use super::plan::{Entry, HostPlan, Plan, manager_address};
use super::target::{Target, existing};
use crate::commands::hosts::{Host, Lines, refuse, scripts, trouble, within};
use crate::commands::node::change;

/// How long a node may take to become ready, or a manager.
const READY: Duration = Duration::from_secs(120);

pub(super) async fn carry_out(plan: &Plan, hosts: &[Host], target: &mut Target) -> Result<(), Failure> {
    let all = || plan.hosts.iter().zip(hosts);
    let new = || all().filter(|(own, _)| own.is_new());
    if let Err(failure) = together(new().map(|(own, host)| try_host(own, host))).await {
        // A host that cannot be reached keeps its upload until the next one replaces it.
        let staged = new().filter(|(own, _)| own.upload.is_some());
        join_all(staged.map(|(_, host)| host.run(scripts::UNSTAGE, &[]))).await;
        return Err(refuse(&[failure.to_string()]));
    }
    together(all().map(|(own, host)| prepare(plan, own, host))).await?;
    if let Some((own, host)) = all().find(|(own, _)| own.entry == Entry::Creates) {
        target.adopt()?;
        host.say("creating the swarm")?;
        let encrypt = if plan.encrypts { " --encrypt-networks" } else { "" };
        host.run(scripts::SWARM, &[("words", &format!("init --advertise-addr {}{encrypt}", own.address))])
            .await?;
    }
    let manager = target.manager.clone();
    let known = existing(&manager).await?;
    let leader = known.nodes.iter().filter(|node| node.manager_status.as_ref().is_some_and(|it| it.leader));
    let leader = leader.filter_map(manager_address).next();
    let leader =
        leader.ok_or_else(|| Failure::Invalid("the swarm has no leader with an IPv4 address".into()))?;
    together(all().filter(|(own, _)| own.entry == Entry::Joins).map(async |(own, host)| {
        host.say("joining the swarm")?;
        let words = format!(
            "join --advertise-addr {} --token {} {leader}",
            own.address, known.swarm.join_tokens.worker
        );
        host.run(scripts::SWARM, &[("words", &words)]).await.map(drop)
    }))
    .await?;
    for (own, host) in all().filter(|(own, _)| own.entry != Entry::LooksOn) {
        let id = host.client.get::<Info>("/info").await?.swarm.node_id;
        target.remember(&id, host)?;
        // A manager that others cannot reach would cost the quorum.
        let mut node = until_ready(&manager, &id, host).await?;
        if own.is_promoted {
            host.say("becoming a manager")?;
            change(&manager, &id, |spec| "manager".clone_into(&mut spec.role)).await?;
            node = until_ready(&manager, &id, host).await?;
        }
        host.say(&format!(
            "ready as a {}, with Skep {}",
            node.spec.role, node.description.engine.engine_version
        ))?;
    }
    Ok(())
}

/// Uploads the program if the host has none, and lets it try the kernel's features.
async fn try_host(own: &HostPlan, host: &Host) -> Result<(), Failure> {
    if let Some(binary) = &own.upload {
        let staged = host.stage(binary).await?;
        host.say(&format!("trying the kernel with Skep {}", Lines(&staged).get("version")))?;
    }
    let tried = host.run(scripts::KERNEL, &[]).await?;
    let missing: Vec<&str> = Lines(&tried).all("lacks").collect();
    if missing.is_empty() {
        return Ok(());
    }
    let (kernel, missing) = (host.facts.get("kernel"), missing.join(", "));
    let advice = "boot the distribution's current kernel, with its modules";
    Err(Failure::operation(&host.facts.destination, format!("its kernel {kernel} lacks {missing}: {advice}")))
}

/// Everything else before the swarm.
async fn prepare(plan: &Plan, own: &HostPlan, host: &Host) -> Result<(), Failure> {
    if own.admits_user {
        host.run(scripts::JOIN_GROUP, &[("user", host.facts.get("user"))]).await?;
        host.shell.log_out().await;
    }
    if own.starts {
        host.run(scripts::INSTALL, &[("text", scripts::UNIT)]).await?;
        host.say("the daemon is running")?;
    }
    if host.facts.has("firewall") {
        let firewall = host.facts.get("firewall");
        host.say(&format!("opening ports in {firewall}"))?;
        let link = host.facts.addresses().find(|it| it.1 == own.address).map_or("", |it| it.0);
        let peers = words(plan.peers.iter().filter(|peer| **peer != own.address));
        let (tcp, udp, web) = (words(&plan.tcp), words(plan.udp), words(&own.web_ports));
        let variables = [
            ("firewall", firewall),
            ("link", link),
            ("peers", &peers),
            ("tcp", &tcp),
            ("udp", &udp),
            ("web", &web),
        ];
        host.run(scripts::FIREWALL, &variables).await?;
    }
    Ok(())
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

/// Does all to their ends, and names all that have failed.
async fn together(
    work: impl Iterator<Item = impl Future<Output = Result<(), Failure>>>,
) -> Result<(), Failure> {
    let failures: Vec<String> =
        join_all(work).await.iter().filter_map(|it| Some(it.as_ref().err()?.to_string())).collect();
    if failures.is_empty() { Ok(()) } else { Err(Failure::Invalid(failures.join("\n"))) }
}

fn words(all: impl IntoIterator<Item = impl ToString>) -> String {
    all.into_iter().map(|word| word.to_string()).collect::<Vec<_>>().join(" ")
}
