//! The commands of `skep node`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{add, drain, inspect, ls, ps, reboot, rm, role, update};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    Add(add::Add),
    /// Demote one or more nodes from manager in the swarm.
    Demote(role::Nodes),
    /// Move all tasks and volumes off a node, and wait until that is done.
    Drain(drain::Drain),
    /// Display detailed information on one or more nodes.
    Inspect(inspect::Inspect),
    /// List nodes in the swarm.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Promote one or more nodes to manager in the swarm.
    Promote(role::Nodes),
    /// List tasks on one or more nodes (default: this node).
    Ps(ps::Ps),
    Reboot(reboot::Reboot),
    /// Remove one or more nodes from the swarm.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Update a node.
    Update(update::Update),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Add(add) => Box::pin(add.run(client)).await,
                Self::Reboot(reboot) => Box::pin(reboot.run(client)).await,
                Self::Demote(nodes) => nodes.demote(client).await,
                Self::Drain(drain) => drain.run(client).await,
                Self::Inspect(inspect) => inspect.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Promote(nodes) => nodes.promote(client).await,
                Self::Ps(ps) => ps.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Update(update) => update.run(client).await,
            }
        })
    }
}
