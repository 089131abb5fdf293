//! Measures what a large service costs the planners, and how long a small service has to wait beside it.
//! Prints a line for each size: `cargo run -p skep-plan --example large_service`.
//!
//! No node fits the tasks of the large service. There is no Raft and no agent, so only the planners and the
//! store are measured.
#![expect(clippy::print_stdout, reason = "this is what it is for")]

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Change, Meta, Network, NetworkId, NetworkSpec, Node, NodeDescription, NodeId, NodeRole, NodeSpec,
    NodeState, NodeStatus, ObjectKey, Service, ServiceId, ServiceMode, ServiceSpec, Transaction,
};
use skep_plan::{Driver, planners};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;
use skep_store::{StoreWriter, TaskCounts, WriteError};

const LARGE: ServiceId = ServiceId::new(1);

#[tokio::main(worker_threads = 2)]
async fn main() -> Result<(), WriteError> {
    println!("| tasks | CPU s to make | CPU s to remove | small service waits, making | removing |");
    println!("|---|---|---|---|---|");
    for tasks in [4_000, 12_000, 40_000] {
        let bench = Bench::new().await?;
        let (making, beside_making) = bench.make(tasks).await?;
        let (removing, beside_removing) = bench.remove().await?;
        println!(
            "| {tasks} | {making:.2} | {removing:.2} | {} ms | {} ms |",
            beside_making.as_millis(),
            beside_removing.as_millis()
        );
    }
    Ok(())
}

struct Bench {
    env: Env,
    writer: StoreWriter,
    _driver: skep_runtime::Task<()>,
}

impl Bench {
    async fn new() -> Result<Self, WriteError> {
        let env = Env::real();
        let writer = DirectProposer::writer(env.clone());
        let subnet = "10.1.0.0/16".parse().ok();
        let spec = NetworkSpec { name: "ingress".into(), ingress: true, subnet, ..NetworkSpec::default() };
        let ingress = Network {
            id: NetworkId::new(1),
            meta: Meta::default(),
            spec,
            subnet: None,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        };
        let objects =
            (1..=5).map(|id| Change::Create(node(id).into())).chain([Change::Create(ingress.into())]);
        writer.write(Transaction { changes: objects.collect() }).await?;
        let driver = Driver::new(writer.clone(), env.clone(), planners(env.now())).run();
        let driver = env.spawn("planners", driver);
        Ok(Self { env, writer, _driver: driver })
    }

    /// Creates the large service, and a small one when half of its tasks exist. Returns the CPU time and how
    /// long the small service waited.
    async fn make(&self, tasks: u32) -> Result<(f64, Duration), WriteError> {
        let before = cpu_seconds();
        self.create(LARGE, tasks.into(), "node.labels.missing == yes").await?;
        self.until(LARGE, |counts| counts.all >= tasks / 2).await;
        let waited = self.small(ServiceId::new(2)).await?;
        self.until(LARGE, |counts| counts.all == tasks).await;
        self.rest().await;
        Ok((cpu_seconds() - before, waited))
    }

    /// Removes the large service, and creates a small one meanwhile.
    async fn remove(&self) -> Result<(f64, Duration), WriteError> {
        let (before, all) = (cpu_seconds(), self.counts(LARGE).all);
        self.writer
            .change(|view| {
                let version = view.service(LARGE).map_or(0, |service| service.meta.version);
                let changes = vec![Change::Remove { key: ObjectKey::Service(LARGE), version }];
                Ok::<_, WriteError>((Transaction { changes }, ()))
            })
            .await?;
        self.until(LARGE, |counts| counts.all <= all / 2).await;
        let waited = self.small(ServiceId::new(3)).await?;
        self.until(LARGE, |counts| counts.all == 0).await;
        self.rest().await;
        Ok((cpu_seconds() - before, waited))
    }

    /// Creates a small service and returns the time until all its tasks have a node.
    async fn small(&self, id: ServiceId) -> Result<Duration, WriteError> {
        let before = self.env.uptime();
        self.create(id, 3, "").await?;
        self.until(id, |counts| (counts.all, counts.unplaced) == (3, 0)).await;
        Ok(self.env.uptime() - before)
    }

    async fn create(&self, id: ServiceId, replicas: u64, constraint: &str) -> Result<(), WriteError> {
        let mut spec = ServiceSpec { name: format!("s{id}"), ..ServiceSpec::default() };
        spec.mode = ServiceMode::Replicated { replicas };
        let constraints = Some(constraint.to_owned()).filter(|text| !text.is_empty());
        spec.task.placement.constraints = constraints.into_iter().collect();
        let (service, revision) = Service::new(id, Arc::new(spec), self.env.now());
        let changes = vec![Change::Create(service.into()), Change::Create(revision.into())];
        self.writer.write(Transaction { changes }).await.map(drop)
    }

    fn counts(&self, id: ServiceId) -> TaskCounts {
        self.writer.view().task_counts(id)
    }

    async fn until(&self, id: ServiceId, fits: impl Fn(TaskCounts) -> bool) {
        while !fits(self.counts(id)) {
            self.env.sleep(Duration::from_millis(1)).await;
        }
    }

    /// Waits until the planners have nothing more to write.
    async fn rest(&self) {
        let mut version = 0;
        while version != self.writer.view().version() {
            version = self.writer.view().version();
            self.env.sleep(Duration::from_millis(200)).await;
        }
    }
}

fn node(id: u128) -> Node {
    Node {
        id: NodeId::new(id),
        meta: Meta::default(),
        spec: NodeSpec::default(),
        role: NodeRole::Worker,
        description: NodeDescription::default(),
        status: NodeStatus { state: NodeState::Ready, ..NodeStatus::default() },
        manager: None,
        key_digest: String::new(),
        certificate: None,
        number: 0,
    }
}

/// CPU time that this process has used so far, to a hundredth of a second.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // The 12th and 13th fields after the process name, which ends with the last bracket (proc(5)).
    let fields = stat.rsplit(") ").next().unwrap_or_default().split_whitespace().skip(11).take(2);
    fields.filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0
}
