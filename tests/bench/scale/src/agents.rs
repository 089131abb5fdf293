//! The process of all agents.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use parking_lot::Mutex;
use skep_agent::{Agent, AgentOptions, Greeting, GrpcManager, Manager, Managers, SessionError, Updates};
use skep_executor::fake::{FakeContainer, FakeExecutor};
use skep_identity::{LiveIdentity, NodeIdentity, client_channel};
use skep_macros::boxed_async;
use skep_manager::ca::{Joiner, client};
use skep_model::{Availability, NodeDescription, NodeReport, SessionId, SwarmView, TaskReport, Timestamp};
use skep_runtime::{Env, Latest, Random, Shutdown, SystemClock};
use tokio::sync::Semaphore;

use crate::host::{Host, NoDisk, Started};
use crate::words::Words;

/// Maximum number of nodes that join at the same time.
const JOINING_MAX: usize = 16;
/// How often a node tries to join.
const JOIN_TRIES: usize = 10;

/// Joins `count` nodes and runs their agents. Then answers `more`, `end`, `connected` and `started`.
pub(crate) async fn run(words: &Words) -> Result<()> {
    skep_runtime::telemetry::start("info", false).map_err(anyhow::Error::msg)?;
    // No threads of their own for heartbeats: a thousand in one process would measure the machine's scheduler.
    let env = Env::new(Arc::new(SystemClock), Random::from_system());
    let addresses = words.text("join").split(',').map(str::to_owned).collect();
    let swarm = Swarm { env, addresses, token: words.text("token").to_owned(), started: Started::default() };
    let mut nodes = swarm.join(0, words.number("count")?).await?;
    println!("ok");
    let mut lines = crate::words::lines();
    while let Some(line) = lines.recv().await {
        match line.split_once(' ').map_or((&*line, ""), |(name, rest)| (name, rest)) {
            ("more", rest) => {
                let count = Words::of(rest.split_whitespace()).number("count")?;
                nodes.extend(swarm.join(nodes.len(), count).await?);
                println!("ok");
            }
            ("end", _) => {
                nodes.rotate_left(1);
                nodes.iter().find_map(Node::end_one).context("no task runs")?;
                println!("ok");
            }
            ("connected", _) => {
                println!(
                    "ok count={}",
                    nodes.iter().filter(|node| node.reported.read(Option::is_some)).count()
                )
            }
            _ => {
                let (all, again) = swarm.started.count();
                println!("ok all={all} again={again}");
            }
        }
    }
    Ok(())
}

/// A node whose agent runs.
struct Node {
    /// What it is told of its swarm.
    reported: Latest<Option<SwarmView>>,
    fake: FakeExecutor,
}

impl Node {
    /// Ends a running container, if there is one.
    fn end_one(&self) -> Option<()> {
        let running = self.fake.containers().into_iter().find(|one| one.1 == FakeContainer::Running);
        running.map(|(task, _)| self.fake.end(task, 0))
    }
}

/// The swarm that the nodes join.
struct Swarm {
    env: Env,
    addresses: Vec<String>,
    token: String,
    started: Started,
}

impl Swarm {
    /// Joins nodes with the numbers from `first` on, and runs their agents.
    async fn join(&self, first: usize, count: usize) -> Result<Vec<Node>> {
        let joining = Arc::new(Semaphore::new(JOINING_MAX));
        let mut joined = Vec::new();
        for number in first..first + count {
            let (joining, env, swarm) = (Arc::clone(&joining), self.env.clone(), Latest::new(None));
            let (addresses, token, started) =
                (self.addresses.clone(), self.token.clone(), self.started.clone());
            joined.push(tokio::spawn(async move {
                let _turn = joining.acquire().await?;
                let identity = join(addresses.first().context("no manager")?, token).await?;
                let fake = FakeExecutor::default();
                let agent = Agent::new(AgentOptions {
                    volumes: None,
                    env: env.clone(),
                    executor: Arc::new(Host { fake: fake.clone(), number, started }),
                    storage: Arc::new(NoDisk),
                    managers: Arc::new(Known {
                        identity,
                        addresses,
                        asked: AtomicUsize::new(0),
                        leader: Mutex::default(),
                    }),
                    swarm: swarm.clone(),
                });
                env.spawn("agent", agent.run(Shutdown::new())).detach();
                anyhow::Ok(Node { reported: swarm, fake })
            }));
        }
        let mut nodes = Vec::new();
        for one in joined {
            nodes.push(one.await??);
        }
        Ok(nodes)
    }
}

async fn join(manager: &str, token: String) -> Result<LiveIdentity> {
    let (key_pem, request) = NodeIdentity::request()?;
    let joiner = Joiner {
        token,
        request,
        description: NodeDescription::default(),
        availability: Availability::Active,
        address: String::new(),
    };
    let mut tries = 0;
    let certified = loop {
        tries += 1;
        match client::join(manager, &joiner).await {
            Ok((_, _, certified)) => break certified,
            Err(error) if tries == JOIN_TRIES => return Err(error.into()),
            Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
        }
    };
    let identity =
        NodeIdentity { certificate_pem: certified.certificate_pem, key_pem, root_pem: certified.root_pem };
    Ok(LiveIdentity::new(identity)?)
}

/// The managers in turn, the first leader first.
#[derive(Debug)]
struct Known {
    identity: LiveIdentity,
    addresses: Vec<String>,
    asked: AtomicUsize,
    leader: Mutex<Option<String>>,
}

#[boxed_async]
impl Managers for Known {
    async fn pick(&self) -> Result<Arc<dyn Manager>, SessionError> {
        let named = self.leader.lock().take();
        let asked = self.asked.fetch_add(1, Ordering::Relaxed);
        let address = named.unwrap_or_else(|| self.addresses[asked % self.addresses.len()].clone());
        let identity = self.identity.clone();
        Ok(Arc::new(OneConnection(GrpcManager::new(move || client_channel(&identity, address.clone())))))
    }

    fn note_leader(&self, address: &str) {
        *self.leader.lock() = Some(address.to_owned());
    }
}

/// Sends heartbeats over the connection of everything else.
struct OneConnection(GrpcManager);

#[boxed_async]
impl Manager for OneConnection {
    async fn session(&self, greeting: Greeting) -> Result<Updates, SessionError> {
        self.0.session(greeting).await
    }

    async fn clock(&self, session: SessionId, clock: Timestamp) -> Result<(), SessionError> {
        self.0.clock(session, clock).await
    }

    async fn heartbeat(&self, session: SessionId, endpoints_version: u64) -> Result<Duration, SessionError> {
        self.0.heartbeat(session, endpoints_version).await
    }

    async fn report(
        &self,
        session: SessionId,
        endpoints_version: u64,
        reports: &[TaskReport],
    ) -> Result<(), SessionError> {
        self.0.report(session, endpoints_version, reports).await
    }

    async fn diagnose(
        &self,
        session: SessionId,
        checkup: u64,
        report: &NodeReport,
    ) -> Result<(), SessionError> {
        self.0.diagnose(session, checkup, report).await
    }
}
