//! The commands of `skep volume`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{cancel, create, failover, inspect, keep, ls, move_to, prune, rename, restore, rm};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Cancel a move, failover, backup or restore.
    Cancel(cancel::Cancel),
    /// Create a volume.
    Create(create::Create),
    /// Start the tasks of a volume from a copy, because its node is down.
    Failover(failover::Failover),
    /// Display detailed information on one or more volumes.
    Inspect(inspect::Inspect),
    /// Go on with a volume that is behind its copy.
    Keep(keep::Keep),
    /// List volumes.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Move a volume and its tasks to another node.
    Move(move_to::Move),
    /// Remove unused anonymous volumes.
    Prune(prune::Prune),
    /// Rename a volume.
    Rename(rename::Rename),
    /// Restore a volume from a backup.
    Restore(restore::Restore),
    /// Remove one or more volumes.
    #[command(alias = "remove")]
    Rm(rm::Rm),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Cancel(cancel) => cancel.run(client).await,
                Self::Failover(failover) => failover.run(client).await,
                Self::Keep(keep) => keep.run(client).await,
                Self::Move(move_to) => move_to.run(client).await,
                Self::Restore(restore) => restore.run(client).await,
                Self::Create(create) => create.run(client).await,
                Self::Inspect(inspect) => inspect.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Prune(prune) => prune.run(client).await,
                Self::Rename(rename) => rename.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
            }
        })
    }
}
