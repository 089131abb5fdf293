//! What a manager's process is asked to do.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use skep_manager::{ControlApi, Manager};
use skep_model::{ConfigId, Content, ContentSpec, NodeState, ServiceMode, ServiceSpec};
use skep_runtime::Env;

use crate::measured::writes;
use crate::words::Words;

/// How often the state is looked at.
const LOOK: Duration = Duration::from_millis(10);

/// Answers with a line that begins with `ok`.
pub(crate) async fn perform(manager: &Manager, name: &str, words: &Words) -> Result<()> {
    match name {
        "ready" => ready(&manager.control(), words.number("count")?).await,
        "create" => create(manager.control(), words)?,
        "scale" => {
            manager.control().scale_service(words.text("service"), words.number("replicas")?).await?;
            println!("ok");
        }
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
            println!("ok leader={leader} term={} committed={committed}", metrics.term);
        }
        "write" => println!("{}\nok", write(manager.control(), words).await?),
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
fn create(control: ControlApi, words: &Words) -> Result<()> {
    let (services, tasks): (u64, u64) = (words.number("services")?, words.number("tasks")?);
    tokio::spawn(async move {
        for number in 0..services {
            let mut spec = ServiceSpec { name: format!("s{number}"), ..ServiceSpec::default() };
            spec.task.container.image = "web:1".into();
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

/// Creates small configs, one write each.
async fn write(control: ControlApi, words: &Words) -> Result<String> {
    let random = Env::real().random().number();
    let limit = Duration::from_secs(words.number("seconds")?);
    let create = move |client: usize, number: usize| {
        let control = control.clone();
        async move {
            let spec =
                ContentSpec { name: format!("c{random:x}-{client}-{number}"), ..ContentSpec::default() };
            control.create_content::<ConfigId>(spec, Content(vec![7; 100])).await.is_ok()
        }
    };
    writes(words.number("clients")?, limit, create).await.context("writes")
}
