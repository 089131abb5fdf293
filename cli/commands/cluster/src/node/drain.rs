//! `skep node drain`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use clap::Args;
use skep_client::{Client, Failure, Filters};
use skep_model::units::parse_duration;
use skep_rest::{Node, ServiceUpdated, SwarmVolume};
use skep_terminal::progress::volume::{VOLUME_POLL, active, operation_line, swarm_volumes};
use skep_terminal::progress::{ProgressDisplay, get_patiently};
use skep_terminal::{confirm, output};

use super::change::resolve;
use super::successors::{PendingSlots, Successors, tasks};

/// The states of tasks that may be running.
const LIVE: [&str; 6] = ["assigned", "accepted", "preparing", "ready", "starting", "running"];
/// How many looks in a row may find a volume that is not leaving, or a task without a node, before that counts. The leader needs a moment.
const LOOKS_PATIENT: u32 = 25;

/// Drain a node, and wait until its tasks run on other nodes.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code: 0 if the node is empty, 1 if a volume cannot leave it, 3 if a service does not run elsewhere, 4 after the \
timeout, 8 if a service or its data would stay behind and there is no --consent. Once the drain has begun, the node stays drained and the managers keep trying."
)]
pub struct Drain {
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// Maximum time to wait [default: no limit].
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    timeout: Option<Duration>,
    /// Id or host name, or self for this node.
    node: String,
}

impl Drain {
    fn check_timeout(&self, began: Instant, outstanding: &PendingSlots) -> Result<(), Failure> {
        let Some(limit) = self.timeout.filter(|limit| began.elapsed() >= *limit) else { return Ok(()) };
        let (node, lines) =
            (&self.node, String::from_iter(outstanding.waiting.iter().map(|line| format!("\n  {line}"))));
        Err(Failure::TimedOut(format!(
            "The drain of {node} is still running after {} s.{lines}",
            limit.as_secs()
        )))
    }

    fn move_failed(&self, volume: &str, reason: &str) -> Failure {
        let node = &self.node;
        let reason = format!(
            "{reason}\n{node} stays drained and the move is tried again. The task runs there meanwhile. To undo the \
             drain: skep node update --availability active {node}"
        );
        Failure::Operation { doing: format!("volume {volume}"), reason }
    }

    fn report(&self, outstanding: &PendingSlots) -> Result<(), Failure> {
        if outstanding.is_outage {
            let (node, slots) = (&self.node, outstanding.unplaced.join("\n"));
            return Err(Failure::NotConverged(format!(
                "Node {node} is drained, but a service is down:\n{slots}\nTo undo it: skep node update --availability active {node}"
            )));
        }
        outstanding.unplaced.iter().for_each(|line| output::warning(&format!("WARNING: {line}")));
        output::line(format!("Node {} is drained", self.node))
    }

    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let id = resolve(client, &self.node).await?;
        let held = swarm_volumes(client).await?.into_iter().filter(|volume| volume.node_id == id);
        // The results of earlier operations say nothing about this drain.
        let earlier: BTreeSet<String> = held.filter_map(|it| Some(it.protection?.operation?.id)).collect();
        let mut successors = Box::pin(Successors::of(client, &id)).await?;
        let (mut empty, began) = (0, Instant::now());
        let begun: ServiceUpdated = client.post(&format!("/nodes/{id}/drain"), &()).await?;
        confirm::warn(&begun.warnings);
        let (mut display, mut lines, mut stuck) = (ProgressDisplay::new(self.quiet), BTreeMap::new(), 0);
        loop {
            let all = swarm_volumes(client).await?;
            let is_here = |volume: &&SwarmVolume| volume.node_id == id && volume.in_use && volume.slot > 0;
            for volume in &all {
                let operation = volume.protection.as_ref().and_then(|own| own.operation.as_ref());
                let key = (volume.name.clone(), volume.slot);
                if let Some(operation) =
                    operation.filter(|it| !earlier.contains(&it.id) || it.ended_at.is_empty())
                    && (is_here(&volume) || lines.contains_key(&key))
                {
                    lines.insert(key, operation_line(&volume.name, operation));
                    if !operation.error.is_empty() {
                        return Err(self.move_failed(&volume.name, &operation.message));
                    }
                } else if is_here(&volume) {
                    lines.insert(key, format!("{}: waiting", volume.name));
                }
            }
            let (left, tasks): (Vec<_>, _) =
                (all.iter().filter(is_here).collect(), live_tasks(client, &id).await?);
            let outstanding = Box::pin(successors.look(client)).await?;
            display.show_lines(
                [format!("{}: tasks left: {tasks}", self.node)]
                    .into_iter()
                    .chain(lines.values().chain(&outstanding.waiting).cloned())
                    .collect(),
            )?;
            empty =
                if left.is_empty() && tasks == 0 && outstanding.waiting.is_empty() { empty + 1 } else { 0 };
            if empty > if outstanding.unplaced.is_empty() { 0 } else { LOOKS_PATIENT } {
                return self.report(&outstanding);
            }
            stuck =
                if !left.is_empty() && !left.iter().any(|volume| is_leaving(volume)) { stuck + 1 } else { 0 };
            if let Some(volume) = left.first().filter(|_| stuck > LOOKS_PATIENT) {
                return Err(cannot_leave(volume));
            }
            self.check_timeout(began, &outstanding)?;
            tokio::time::sleep(VOLUME_POLL).await;
        }
    }
}

fn is_leaving(volume: &SwarmVolume) -> bool {
    volume.protection.as_ref().is_some_and(|own| own.leaving || active(own).is_some())
}

fn cannot_leave(volume: &SwarmVolume) -> Failure {
    let SwarmVolume { name, hostname, service, slot, .. } = volume;
    let problem = volume.protection.as_ref().and_then(|own| own.problems.first().cloned());
    let usual = || match volume.node_state.as_str() {
        "ready" => {
            format!("volume {name} cannot leave {hostname}: its move has not begun. See \"skep doctor\"")
        }
        _ => format!("volume {name} cannot leave {hostname}: that node does not answer"),
    };
    Failure::Invalid(format!(
        "{}\n{service}.{slot} waits until {hostname} is active again, or the volume has moved",
        problem.unwrap_or_else(usual)
    ))
}

/// Those of a node that is down cannot say that they have stopped.
async fn live_tasks(client: &Client, node: &str) -> Result<usize, Failure> {
    if get_patiently::<Node>(client, &format!("/nodes/{node}")).await?.status.state == "down" {
        return Ok(0);
    }
    let tasks = tasks(client, &Filters::default().with("node", node)).await?;
    Ok(tasks.iter().filter(|task| LIVE.contains(&task.status.state.as_str())).count())
}
