//! `skep stack quota`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_model::units::binary_size;
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags};

/// Cap the memory, CPU and processes of stacks and their builds, or list the caps.
///
/// A quota applies on each node, to all containers of its stacks together. Limits that you leave out stay as they are;
/// 0 lifts one.
#[derive(Args, Debug)]
pub struct Quota {
    /// Memory, such as 2G.
    #[arg(long, value_name = "BYTES", requires = "stack", value_parser = skep_model::units::parse_bytes)]
    memory: Option<u64>,
    /// Number of CPUs, such as 1.5.
    #[arg(long, value_name = "DECIMAL", requires = "stack", value_parser = skep_model::units::parse_cpus)]
    cpus: Option<u64>,
    /// Number of processes and threads.
    #[arg(long, value_name = "COUNT", requires = "stack")]
    pids: Option<u64>,
    /// Remove the quota.
    #[arg(long, requires = "stack", conflicts_with_all = ["memory", "cpus", "pids"])]
    remove: bool,
    #[command(flatten)]
    listing: ListingFlags,
    /// Name of a stack, or a pattern like 'pr-*' for stacks that share the quota [default: list all].
    stack: Option<String>,
}

impl Quota {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let is_change = self.remove || self.memory.or(self.cpus).or(self.pids).is_some();
        if let Some(stack) = self.stack.as_ref().filter(|_| is_change) {
            self.change(client, stack).await?;
        }
        let mut all: Vec<skep_rest::Quota> = client.get("/quotas").await?;
        all.retain(|it| self.stack.as_ref().is_none_or(|stack| skep_model::name_matches(&it.stacks, stack)));
        let shown = |value: u64, text: String| if value == 0 { "-".to_owned() } else { text };
        let rows = all.into_iter().map(|it| {
            vec![
                ("Stacks", it.stacks),
                ("Memory", shown(it.memory_bytes, binary_size(it.memory_bytes))),
                ("CPUs", shown(it.nano_cpus, (it.nano_cpus as f64 / 1e9).to_string())),
                ("PIDs", shown(it.pids, it.pids.to_string())),
            ]
        });
        let columns = &[("STACKS", "Stacks"), ("MEMORY", "Memory"), ("CPUS", "CPUs"), ("PIDS", "PIDs")];
        Listing { columns, rows: rows.collect(), identity: "Stacks" }.print(&self.listing)
    }

    async fn change(&self, client: &Client, stack: &str) -> Result<(), Failure> {
        let all: Vec<skep_rest::Quota> = client.get("/quotas").await?;
        let known = all.into_iter().find(|it| it.stacks == stack);
        if self.remove && known.is_none() {
            return Err(Failure::Invalid(format!(
                "{stack} has no quota of its own: \"skep stack quota\" lists them"
            )));
        }
        let kept = known.filter(|_| !self.remove).unwrap_or_default();
        let quota = skep_rest::Quota {
            stacks: stack.to_owned(),
            nano_cpus: self.cpus.unwrap_or(kept.nano_cpus),
            memory_bytes: self.memory.unwrap_or(kept.memory_bytes),
            pids: self.pids.unwrap_or(kept.pids),
        };
        let _: Nothing = client.post("/quotas", &quota).await?;
        let stacks: Vec<skep_rest::StackSummary> = client.get("/stacks").await.unwrap_or_default();
        if stacks.iter().any(|it| skep_model::name_matches(stack, &it.name)) {
            output::warning(
                "This applies to new tasks and builds. For running tasks, use: skep restart STACK",
            );
        }
        Ok(())
    }
}
