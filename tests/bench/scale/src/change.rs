//! Measures what single changes cost the leader while many tasks run.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::arguments::Deploy;
use crate::role::Role;
use crate::usage::Usage;

/// How long the leader is watched without any change, to know what heartbeats cost.
const IDLE: Duration = Duration::from_secs(10);

/// Makes changes of four kinds, one after the other, and prints the leader's CPU time for one of each.
pub(crate) async fn measure(deploy: &Deploy, managers: &mut [Role], agents: &mut Role) -> Result<()> {
    let [leader, .., observer] = managers else { bail!("--changes needs at least 2 managers") };
    tokio::time::sleep(IDLE / 2).await;
    let began = Meter::start(leader.pid);
    tokio::time::sleep(IDLE).await;
    let idle = began.cpu_seconds() / IDLE.as_secs_f64();
    println!("without changes, the leader uses {:.1} % of a core", idle * 100.0);

    let began = Meter::start(leader.pid);
    for more in 1..=deploy.changes {
        // The tasks are dealt out to the services in turn.
        let task = deploy.tasks + more - 1;
        let (service, replicas) = (task % deploy.services, task / deploy.services + 1);
        observer.ask(&format!("scale service=s{service} replicas={replicas}")).await?;
        observer.ask(&format!("exactly tasks={}", deploy.tasks + more)).await?;
    }
    println!("one task more: {:.2} ms of the leader's CPU time", began.each(idle, deploy.changes)?);

    let began = Meter::start(leader.pid);
    for left in (0..deploy.changes).rev() {
        agents.ask("end").await?;
        observer.ask(&format!("exactly tasks={}", deploy.tasks + left)).await?;
    }
    println!("one task changed: {:.2} ms of the leader's CPU time", began.each(idle, deploy.changes)?);

    let began = Meter::start(leader.pid);
    for number in 0..deploy.changes {
        observer.ask(&format!("label node=host{}", number % deploy.agents)).await?;
    }
    println!("one node changed: {:.2} ms of the leader's CPU time", began.each(idle, deploy.changes)?);

    let began = Meter::start(leader.pid);
    for more in 1..=deploy.changes {
        agents.ask("more count=1").await?;
        observer.ask(&format!("ready count={}", deploy.agents + more)).await?;
    }
    println!("one node more: {:.2} ms of the leader's CPU time", began.each(idle, deploy.changes)?);
    Ok(())
}

/// The CPU time of a process since a moment.
struct Meter {
    pid: u32,
    before: Usage,
    began: Instant,
}

impl Meter {
    fn start(pid: u32) -> Self {
        Self { pid, before: Usage::of(pid), began: Instant::now() }
    }

    fn cpu_seconds(&self) -> f64 {
        Usage::of(self.pid).cpu_seconds - self.before.cpu_seconds
    }

    /// Milliseconds for each of `count` changes, without what the process uses anyway.
    fn each(&self, idle: f64, count: usize) -> Result<f64> {
        let own = self.cpu_seconds() - idle * self.began.elapsed().as_secs_f64();
        Ok(own.max(0.0) * 1000.0 / f64::from(u32::try_from(count).context("too many changes")?))
    }
}
