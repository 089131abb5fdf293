//! The process of one manager.

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;

use anyhow::{Context, Result};
use skep_identity::{LiveIdentity, NodeIdentity};
use skep_manager::ca::{FirstNode, Joiner, client, new_swarm};
use skep_manager::{LogKey, Manager, ManagerOptions};
use skep_model::{Availability, ClusterId, ClusterSpec, NodeDescription, NodeSpec};
use skep_runtime::Env;

use crate::words::Words;
use crate::{put, work};

/// Starts a manager, of a new swarm or of the one at `join`. Then does what it is asked ([`work`]).
pub(crate) async fn run(words: &Words) -> Result<()> {
    skep_runtime::telemetry::start("info", false).map_err(anyhow::Error::msg)?;
    let (manager, identity) = match words.text("join") {
        "" => first(words).await?,
        leader => joined(words, leader).await?,
    };
    let mut lines = crate::words::lines();
    while let Some(line) = lines.recv().await {
        let (name, rest) = line.split_once(' ').unwrap_or((&line, ""));
        match name {
            "serve" => println!("ok address={}", put::serve(manager.control(), &identity).await?),
            _ => work::perform(&manager, name, &Words::of(rest.split_whitespace())).await?,
        }
    }
    Ok(())
}

async fn first(words: &Words) -> Result<(Manager, LiveIdentity)> {
    let listen = free_address()?;
    let spec = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
    let first = FirstNode { description: description(), spec, address: listen.to_string() };
    let swarm = new_swarm(&Env::real(), first, ClusterSpec::default())?;
    let identity = LiveIdentity::new(swarm.identity.clone())?;
    let manager =
        Manager::start(options(words, (swarm.cluster, swarm.raft_id), identity.clone(), listen)).await?;
    manager.bootstrap(&listen.to_string(), swarm.transaction.clone()).await?;
    let view = manager.control().view();
    let tokens = &view.cluster().context("the swarm has no settings")?.join_tokens;
    println!("ok address={listen} manager={} worker={}", tokens.manager, tokens.worker);
    Ok((manager, identity))
}

async fn joined(words: &Words, leader: &str) -> Result<(Manager, LiveIdentity)> {
    let (key_pem, request) = NodeIdentity::request()?;
    // The leader checks that the address can be reached.
    let held = TcpListener::bind("127.0.0.1:0")?;
    let listen = held.local_addr()?;
    let joiner = Joiner {
        token: words.text("token").to_owned(),
        request,
        description: description(),
        availability: Availability::Drain,
        address: listen.to_string(),
    };
    let (cluster, _, certified) = client::join(leader, &joiner).await?;
    drop(held);
    let raft_id = certified.raft_id.context("it joined as a worker")?;
    let identity =
        NodeIdentity { certificate_pem: certified.certificate_pem, key_pem, root_pem: certified.root_pem };
    let identity = LiveIdentity::new(identity)?;
    let manager = Manager::start(options(words, (cluster, raft_id), identity.clone(), listen)).await?;
    manager.quorum().until_voting().await;
    println!("ok address={listen}");
    Ok((manager, identity))
}

fn options(
    words: &Words,
    (cluster, raft_id): (ClusterId, u64),
    identity: LiveIdentity,
    listen: SocketAddr,
) -> ManagerOptions {
    ManagerOptions {
        env: Env::real(),
        cluster,
        raft_id,
        identity,
        directory: PathBuf::from(words.text("dir")),
        begun: false,
        keys: LogKey::new(0, [7; 32]).into(),
        epoch: 0,
        listen,
    }
}

fn description() -> NodeDescription {
    NodeDescription { hostname: "manager".into(), ..NodeDescription::default() }
}

pub(crate) fn free_address() -> Result<SocketAddr> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?)
}
