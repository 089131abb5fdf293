//! Measures how long many tasks need until all run.

use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::process::{Child, Command};

use crate::arguments::Deploy;
use crate::change;
use crate::role::{self, Role};
use crate::usage::Usage;

pub(crate) async fn run(deploy: &Deploy) -> Result<()> {
    let directory = role::directory()?;
    let measured = measure(deploy, directory.path()).await;
    measured.with_context(|| format!("the logs are in {}", directory.keep().display()))
}

async fn measure(deploy: &Deploy, directory: &Path) -> Result<()> {
    let (mut managers, addresses, token) = role::managers(directory, deploy.managers).await?;
    let arguments = ["agents", &format!("join={}", addresses.join(",")), &format!("token={token}")];
    let arguments = arguments.into_iter().map(str::to_owned).chain([format!("count={}", deploy.agents)]);
    let mut agents = Role::start(directory, "agents", &arguments.collect::<Vec<_>>())?;
    let joined = Instant::now();
    agents.answer().await?;
    // A follower is asked, so that the leader can be killed.
    let observer = managers.len() - 1;
    managers[observer].ask(&format!("ready count={}", deploy.agents)).await?;
    let took = joined.elapsed().as_secs_f64();
    println!("{} managers and {} agents are ready after {took:.1} s", deploy.managers, deploy.agents);

    let _recording = deploy.perf.as_deref().map(|name| record(name, &managers, &agents)).transpose()?;
    let _busy = (0..deploy.busy).map(|_| busy()).collect::<Result<Vec<_>>>()?;
    let mut before: Vec<Usage> = managers.iter().chain([&agents]).map(|role| Usage::of(role.pid)).collect();
    let first = managers[observer].ask("state").await?;
    let began = Instant::now();
    managers[observer]
        .ask(&format!(
            "create services={} tasks={} networks={}",
            deploy.services, deploy.tasks, deploy.networks
        ))
        .await?;
    if let Some(tasks) = deploy.kill_leader_at {
        managers[observer].ask(&format!("running tasks={tasks} limit={}", deploy.limit)).await?;
        // On a busy machine, the first manager may have lost an election.
        let leader = find_leader(&mut managers).await?;
        managers.swap(0, leader);
        before.swap(0, leader);
        kill_leader(&mut managers, &mut agents, deploy).await?;
    }
    managers[observer].ask(&format!("running tasks={} limit={}", deploy.tasks, deploy.limit)).await?;
    let took = began.elapsed();

    let rate = u32::try_from(deploy.tasks).map_or(f64::INFINITY, f64::from) / took.as_secs_f64();
    println!("{} tasks run after {:.1} s: {rate:.0} a second", deploy.tasks, took.as_secs_f64());
    for (role, before) in managers.iter().chain([&agents]).zip(before) {
        let after = Usage::of(role.pid);
        if after.resident_mib == 0 {
            // The killed leader.
            continue;
        }
        let cpu = after.cpu_seconds - before.cpu_seconds;
        println!(
            "{}: {cpu:.1} s of CPU time, {} MiB (before: {} MiB, at most: {} MiB)",
            role.name, after.resident_mib, before.resident_mib, after.peak_mib
        );
    }
    let last = managers[observer].ask("state").await?;
    println!("{} log entries", last.number::<u64>("committed")? - first.number::<u64>("committed")?);
    let changes = last.number::<u64>("term")? - first.number::<u64>("term")?;
    ensure!(changes == 0 || deploy.kill_leader_at.is_some(), "the leader has changed");
    let started = agents.ask("started").await?;
    let (all, again): (usize, usize) = (started.number("all")?, started.number("again")?);
    ensure!(all == deploy.tasks && again == 0, "{all} tasks were started, {again} of them more than once");
    if deploy.changes > 0 {
        change::measure(deploy, &mut managers, &mut agents).await?;
    }
    Ok(())
}

/// The position of the manager that leads. Waits for an election that is under way.
async fn find_leader(managers: &mut [Role]) -> Result<usize> {
    loop {
        for (position, manager) in managers.iter_mut().enumerate() {
            let state = manager.ask("state").await?;
            if state.number::<u64>("leader")? == state.number::<u64>("own")? {
                return Ok(position);
            }
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Kills the first manager, which leads, and waits until another one does and all agents are connected again.
async fn kill_leader(managers: &mut [Role], agents: &mut Role, deploy: &Deploy) -> Result<()> {
    let observer = managers.len() - 1;
    ensure!(observer > 1, "without the leader, two of three managers must be left");
    let leader = managers[0].ask("state").await?.number::<u64>("own")?;
    let killed = Instant::now();
    managers[0].kill().await?;
    managers[observer].ask(&format!("leader not={leader}")).await?;
    println!("a new leader {:.2} s after the old one was killed", killed.elapsed().as_secs_f64());
    loop {
        let count = agents.ask("connected").await?.number::<usize>("count")?;
        if count == deploy.agents {
            break;
        }
        ensure!(killed.elapsed().as_secs() < deploy.limit, "only {count} agents are connected again");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    println!("all agents are connected again after {:.2} s", killed.elapsed().as_secs_f64());
    Ok(())
}

/// A process that takes all the CPU time that it gets.
fn busy() -> Result<Child> {
    Ok(Command::new("sh").args(["-c", "while :; do :; done"]).kill_on_drop(true).spawn()?)
}

/// Records a process to `scale.perf` in the current directory until the end.
fn record(name: &str, managers: &[Role], agents: &Role) -> Result<Child> {
    let role = match name {
        "leader" => managers.first(),
        "follower" => managers.last(),
        _ => Some(agents),
    };
    let pid = role.context("no such process")?.pid.to_string();
    let mut perf = Command::new("perf");
    perf.args(["record", "-F", "197", "-g", "-p", &pid, "-o", "scale.perf"]);
    perf.stdout(Stdio::null())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .context("perf: install linux-perf")
}
