//! What a manager's process is asked to do.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use skep_manager::{ControlApi, Manager};
use skep_model::{
    NetworkSpec, NetworkTarget, NodeState, RestartCondition, ServiceMode, ServiceNetwork, ServiceSpec, Subnet,
};

use crate::words::Words;

/// How often the state is looked at.
const LOOK: Duration = Duration::from_millis(10);
/// Where the services' networks begin, after the ingress network.
const FIRST_NETWORK: Ipv4Addr = Ipv4Addr::new(10, 64, 0, 0);

/// Answers with a line that begins with `ok`.
pub(crate) async fn perform(manager: &Manager, name: &str, words: &Words) -> Result<()> {
    match name {
        "ready" => ready(&manager.control(), words.number("count")?).await,
        "create" => create(manager.control(), words).await?,
        "scale" => {
            manager.control().scale_service(words.text("service"), words.number("replicas")?).await?;
            println!("ok");
        }
        "label" => {
            let node = Arc::clone(manager.control().view().find_node(words.text("node"))?);
            let mut spec = node.spec.clone();
            spec.labels.insert("changed".into(), node.meta.version.to_string());
            manager.control().update_node(&node.id.to_string(), node.meta.version, spec).await?;
            println!("ok");
        }
        "exactly" => exactly(&manager.control(), words.number("tasks")?).await,
        "running" => running(&manager.control(), words).await?,
        "leader" => {
            while manager.metrics().leader == Some(words.number("not")?) || manager.metrics().leader.is_none()
            {
                tokio::time::sleep(LOOK).await;
            }
            println!("ok");
        }
        "state" => {
            let metrics = manager.metrics();
            let (leader, committed) = (metrics.leader.unwrap_or(0), metrics.committed.unwrap_or(0));
            println!("ok own={} leader={leader} term={} committed={committed}", metrics.id, metrics.term);
        }
        _ => bail!("unknown: {name}"),
    }
    Ok(())
}

/// Waits until this many nodes are ready.
async fn ready(control: &ControlApi, count: usize) {
    let ready = || control.view().nodes().filter(|node| node.status.state == NodeState::Ready).count();
    while ready() < count {
        tokio::time::sleep(LOOK).await;
    }
    println!("ok");
}

/// Begins to create services, one after the other.
async fn create(control: ControlApi, words: &Words) -> Result<()> {
    let (services, tasks): (u64, u64) = (words.number("services")?, words.number("tasks")?);
    let mut networks = Vec::new();
    for number in (0..services).filter(|_| words.text("networks") == "true") {
        networks.push(network(&control, number, tasks / services).await?);
    }
    tokio::spawn(async move {
        for number in 0..services {
            let mut spec = ServiceSpec { name: format!("s{number}"), ..ServiceSpec::default() };
            spec.task.container.image = "web:1".into();
            spec.task.networks.extend(networks.pop());
            // A task that ends is then one change.
            spec.task.restart.condition = RestartCondition::None;
            let one_more = u64::from(number < tasks % services);
            spec.mode = ServiceMode::Replicated { replicas: tasks / services + one_more };
            // Without a leader for a moment, it is tried again, unless it was created although nobody said so.
            let exists = || control.view().services().any(|service| service.spec.name == spec.name);
            while !exists() && control.create_service(spec.clone()).await.is_err() {
                tokio::time::sleep(LOOK).await;
            }
        }
    });
    println!("ok");
    Ok(())
}

/// Creates a network with room for more than twice these tasks.
async fn network(control: &ControlApi, number: u64, tasks: u64) -> Result<ServiceNetwork> {
    let bits = (tasks * 2).max(2048).ilog2() + 1;
    let address = u32::try_from(u64::from(FIRST_NETWORK.to_bits()) + (number << bits))?.into();
    let subnet = Some(Subnet { address, prefix_bits: u8::try_from(32_u32.saturating_sub(bits))? });
    let id = control
        .create_network(NetworkSpec { name: format!("n{number}"), subnet, ..NetworkSpec::default() })
        .await?;
    Ok(ServiceNetwork { target: NetworkTarget::Id(id), aliases: Vec::new(), options: Default::default() })
}

/// Waits until exactly this many tasks run. It looks after each commit.
async fn exactly(control: &ControlApi, tasks: u32) {
    let is_reached = |_: &u64| {
        let view = control.view();
        view.services().map(|service| view.task_counts(service.id).running).sum::<u32>() == tasks
    };
    control.store().version().wait_for(is_reached).await;
    println!("ok");
}

/// Waits until this many tasks run, and shows the progress.
async fn running(control: &ControlApi, words: &Words) -> Result<()> {
    let (tasks, limit) = (words.number::<u32>("tasks")?, Duration::from_secs(words.number("limit")?));
    let (began, mut said) = (Instant::now(), Duration::ZERO);
    loop {
        let view = control.view();
        let counts: Vec<_> = view.services().map(|service| view.task_counts(service.id)).collect();
        let running: u32 = counts.iter().map(|counts| counts.running).sum();
        if running >= tasks {
            println!("ok");
            return Ok(());
        }
        let took = began.elapsed();
        if took > limit {
            bail!("only {running} of {tasks} tasks run after {limit:?}");
        }
        if took > said + Duration::from_secs(5) {
            said = took;
            println!(
                "{:.0} s: {} tasks, {running} run",
                took.as_secs_f64(),
                counts.iter().map(|counts| counts.all).sum::<u32>()
            );
        }
        tokio::time::sleep(LOOK).await;
    }
}
